// Formats numbers, sizes and times as text.

export const sum = numbers => numbers.reduce((total, number) => total + number, 0);
export const isNumber = value => typeof value === 'number' && Number.isFinite(value);
export const clamp = (value, low, high) => Math.min(high, Math.max(low, value));
export const collator = new Intl.Collator('en', {numeric: true});
export const NONE = '–';
export const whole = new Intl.NumberFormat('en', {maximumFractionDigits: 0});
export const short = new Intl.NumberFormat('en', {notation: 'compact', maximumFractionDigits: 1});
export const count = value => !isNumber(value) ? NONE : Math.abs(value) < 1e7 ? whole.format(value) : short.format(value);
export const rate = value => !isNumber(value) ? NONE : value > 0 && value < 9.95 ? value.toFixed(1) : count(value);
export const percent = (value, digits = 1) => isNumber(value) ? (value * 100).toFixed(digits) + ' %' : NONE;
const three = value => value >= 99.95 ? value.toFixed(0) : value >= 9.995 ? value.toFixed(1) : value.toFixed(2);
export function seconds(value) {
  if (!isNumber(value)) return NONE;
  if (value < 0.9995e-3) return (value * 1e6).toFixed(0) + ' µs';
  return value < 0.9995 ? three(value * 1e3) + ' ms' : three(value) + ' s';
}
const UNITS = ['B', 'KB', 'MB', 'GB', 'TB', 'PB'];
export function bytes(value) {
  if (!isNumber(value) || value < 0) return NONE;
  let unit = 0;
  for (; value >= 1023.5 && unit + 1 < UNITS.length; value /= 1024) ++unit;
  return (unit === 0 ? value.toFixed(0) : three(value)) + ' ' + UNITS[unit];
}
// Times are in UTC, as in `ringhold status` and `ringhold restore --to`.
export const clock = ms => new Date(ms).toLocaleTimeString('en-GB', {timeZone: 'UTC'}) + ' UTC';
export function span(ms) {
  const total = Math.max(0, Math.round(ms / 1000));
  if (total < 60) return total + ' s';
  if (total < 3600) return Math.floor(total / 60) + ' min ' + total % 60 + ' s';
  if (total < 172800) return Math.floor(total / 3600) + ' h ' + Math.floor(total % 3600 / 60) + ' min';
  return Math.floor(total / 86400) + ' days';
}
export const plural = (number, word) => count(number) + ' ' + word + (number === 1 ? '' : 's');
export const names = list => list.length > 6 ? list.slice(0, 5).join(', ') + ' and ' + (list.length - 5) + ' more' : list.join(', ');
// Returns text such as "database 3" or "databases 0, 2 to 15".
export function databasesText(databases) {
  const follows = i => i > 0 && i < databases.length && Number(databases[i]) === Number(databases[i - 1]) + 1;
  const parts = databases.map((db, i) => !follows(i) ? ', ' + db : follows(i + 1) ? '' : (follows(i - 1) ? ' to ' : ', ') + db);
  return (databases.length > 1 ? 'databases ' : 'database ') + parts.join('').slice(2);
}
export const shorten = (text, most) => text.length > most ? text.slice(0, most) + ' …' : text;
// `ringhold restore --to` accepts both forms.
export const exactTime = ms => new Date(ms).toISOString().replace('T', ' ').replace('Z', ' UTC');
export const dateAndTime = ms => exactTime(ms).replace(/\.\d+/, '');
// Like span(), but the text changes at most once a minute.
export const ago = ms => ms < 60000 ? 'just now' : (ms < 3600000 ? Math.floor(ms / 60000) + ' min' : span(ms)) + ' ago';
export const within = (text, value, limit) => text(value) + (limit ? ' of ' + text(limit) : '');

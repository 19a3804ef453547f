// Key names and values are bytes, not text. They are represented as strings with one character per byte, so
// that they can be compared, sorted and used as keys of a Map. They are converted to text only for display,
// and the displayed text can be typed back in.

const utf8Decoder = new TextDecoder('utf-8', {ignoreBOM: true});

export function fromArray(array) {
  let data = '';
  for (let at = 0; at < array.length; at += 8192) data += String.fromCharCode.apply(null, array.subarray(at, at + 8192));
  return data;
}
export function toArray(data) {
  const array = new Uint8Array(data.length);
  for (let at = 0; at < data.length; ++at) array[at] = data.charCodeAt(at);
  return array;
}
export const fromText = text => fromArray(new TextEncoder().encode(text));
export const toText = data => utf8Decoder.decode(toArray(data));
// The proxy's JSON replies contain text, or {base64: …} for bytes that are not valid text.
export const fromJson = value => value?.base64 === undefined ? fromText(String(value)) : atob(value.base64);

const hexOf = byte => byte.charCodeAt(0).toString(16).padStart(2, '0');
export const byteOf = (_, digits) => String.fromCharCode(parseInt(digits, 16));
const hexEscapes = data => data.replace(/[^]/g, byte => '\\x' + hexOf(byte));

// Matches a multi-byte UTF-8 character (RFC 3629, section 4), or one byte that is not printable ASCII.
const NOT_PLAIN = new RegExp([
  '[\xc2-\xdf][\x80-\xbf]', '(?:\xe0[\xa0-\xbf]|[\xe1-\xec\xee\xef][\x80-\xbf]|\xed[\x80-\x9f])[\x80-\xbf]',
  '(?:\xf0[\x90-\xbf]|[\xf1-\xf3][\x80-\xbf]|\xf4[\x80-\x8f])[\x80-\xbf]{2}', '[^ -~]'].join('|'), 'g');
const UNSEEN_IN_NAMES = /[\p{C}\p{Z}]/u, UNSEEN_IN_VALUES = /(?![\t\n])\p{Cc}/u;

// Converts bytes to text, with \xNN for each invisible byte. Any other backslash in the result is literal.
export function escapeBytes(data, unseen = UNSEEN_IN_VALUES) {
  return data.replace(/\\(?=x[0-9a-f]{2})/gi, '\\x5c').replace(NOT_PLAIN, found => {
    const character = found.length === 1 && found >= '\x80' ? null : toText(found);
    return character === null || unseen.test(character) ? hexEscapes(found) : character;
  });
}
export const unescapeBytes = text => fromText(text).replace(/\\x([0-9a-fA-F]{2})/g, byteOf);
// Formats a name for display. Different names never produce the same text, unless they are truncated.
export const nameText = (data, most = 300) =>
  escapeBytes(data.slice(0, most), UNSEEN_IN_NAMES).replace(/^ | $/g, '\\x20') + (data.length > most ? ' …' : '');
export const isText = data => !/[\0-\x08\x0b\x0c\x0e-\x1f\x7f]/.test(data) && fromText(toText(data)) === data;

export const toHex = data => data.replace(/[^]/g, byte => hexOf(byte) + ' ').trimEnd();
export function fromHex(text) {
  const digits = text.replace(/\s/g, '');
  if (digits.length % 2 || /[^0-9a-f]/i.test(digits)) throw new Error('Hex needs two digits from 0 to f for each byte.');
  return digits.replace(/(..)/g, byteOf);
}
export const percentEncoded = data => data.replace(/[^\w.:*~-]/g, byte => '%' + hexOf(byte).toUpperCase());
export const percentDecoded = text => fromText(text).replace(/%([0-9a-fA-F]{2})/g, byteOf);
export const globEscaped = data => data.replace(/[\\*?[\]]/g, '\\$&');
// Converts the text of a search box into a pattern for MATCH. Text without wildcards matches anywhere in the
// name.
export const patternOf = typed => /[*?[]/.test(typed)
  ? fromText(typed).replace(/\\x([0-9a-fA-F]{2})/g, (all, digits) => globEscaped(byteOf(all, digits)))
  : '*' + globEscaped(unescapeBytes(typed)) + '*';

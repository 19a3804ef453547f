// Reads the proxy's status pages.

import {urlOf} from '../lib/root.js';

const TIMEOUT_MS = 2500;

// The first request has no timeout, because the browser may be asking the user for a password. All other
// requests wait for its answer.
let firstAnswer = null;

async function fetchText(path, signal, timeoutMs = 0) {
  try {
    const answer = await fetch(urlOf(path), {signal, cache: 'no-store'}), text = await answer.text();
    if (answer.ok) return text;
    const why = answer.status === 401 || answer.status === 403 ? ': this client may not read it' : answer.status >= 500 ? ': ' + text.trim() : '';
    throw Object.assign(new Error(path.split('?')[0] + ' was answered with HTTP ' + answer.status + why), {status: answer.status});
  } catch (error) {
    if (signal?.aborted) throw new Error('No answer within ' + timeoutMs / 1000 + ' s.');
    throw error instanceof TypeError ? new Error('The connection failed: the proxy is not running, or not reachable from here.') : error;
  }
}

// Resolves to the text at `path`. If the proxy answers with an error, the thrown Error has the HTTP `status`.
export async function ask(path, timeoutMs = TIMEOUT_MS) {
  if (!firstAnswer) {
    const answer = fetchText(path, null);
    firstAnswer = answer.catch(() => {});
    return answer;
  }
  await firstAnswer;
  const limit = new AbortController(), timer = setTimeout(() => limit.abort(), timeoutMs);
  return fetchText(path, limit.signal, timeoutMs).finally(() => clearTimeout(timer));
}

// Builds and parses the URLs of views, such as #/keys?db=3&key=cart:17. Parameter values are bytes. Opening a
// URL never changes any data.

import {percentDecoded, percentEncoded} from './bytes.js';
import {el, put, setAttr} from './dom.js';

// A longer value is replaced with a token in the URL, so such a URL works only until the page is closed.
const VALUE_BYTES_MAX = 8192, LONG_VALUES_KEPT = 100;
const longValues = new Map();
let longValuesMade = 0;

function encodeValue(value) {
  if (value.length <= VALUE_BYTES_MAX) return percentEncoded(value);
  const mark = [...longValues].find(([, known]) => known === value)?.[0] ?? '!' + Date.now() + '-' + ++longValuesMade;
  longValues.delete(mark);
  longValues.set(mark, value);
  if (longValues.size > LONG_VALUES_KEPT) longValues.delete(longValues.keys().next().value);
  return mark;
}

// Parameters that are null or undefined are left out.
export function addressOf(view, parameters = {}) {
  const pairs = Object.entries(parameters).filter(([, value]) => value !== null && value !== undefined);
  return '#/' + view + (pairs.length ? '?' + pairs.map(([name, value]) => name + '=' + encodeValue(String(value))).join('&') : '');
}

/** @returns {{view: string, parameters: any}} */
export function presentRoute() {
  const [, view = '', query = ''] = /^#\/([^?]*)\??(.*)/.exec(location.hash) ?? [];
  const pairs = [...query.matchAll(/([a-z]+)=([^&]*)/g)].map(([, name, value]) => [name, longValues.get(value) ?? percentDecoded(value)]);
  return {view, parameters: Object.fromEntries(pairs)};
}

// Shows `links`, each given as [label, address], and marks the chosen link. The elements are reused, so that
// they keep the focus.
export function showChoiceLinks(node, links, chosen) {
  if (!node.children.length) put(node, ...links.map(([label, href]) => el('a', {href}, label)));
  links.forEach((_, i) => setAttr(node.children[i], 'aria-current', i === chosen ? 'true' : null));
}

// The proxy's paths as the browser sees them: a gateway may have put a prefix before them.

export const PREFIX = new URL('../..', import.meta.url).pathname.slice(0, -1);
// With the origin, since a relative URL would inherit a password in the page's own, which fetch refuses.
export const urlOf = path => location.origin + PREFIX + path;

// Builds the URLs of the proxy as the browser sees them. A gateway may have added a path prefix.

export const PREFIX = new URL('../..', import.meta.url).pathname.slice(0, -1);
// The URL includes the origin. A relative URL would inherit a password from the page's URL, and fetch rejects
// such URLs.
export const urlOf = path => location.origin + PREFIX + path;

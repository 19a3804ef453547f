// Assigns a colour to each shard. Colours are initially assigned in the order of the names, and a shard keeps
// its colour while the page is open.

const HUES = [262, 62, 172, 325, 215, 110, 295, 145, 5, 238, 45, 190];
const TIERS = [0, -.1, .08, -.18];
const colours = new Map();
export function assignColours(shards) {
  for (const {name} of shards) if (!colours.has(name)) colours.set(name, colours.size);
}
export function colour(node, name) {
  const number = colours.get(name) ?? 0;
  node.style.setProperty('--hue', HUES[number % HUES.length] + 4 * Math.floor(number / HUES.length));
  node.style.setProperty('--tier', TIERS[Math.floor(number / HUES.length) % TIERS.length]);
}

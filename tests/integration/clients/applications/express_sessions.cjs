// express-session with connect-redis: visitors fill their baskets, log out and come back.
'use strict';
const http = require('node:http');
const session = require('express-session');
const { main, nodeRedis, sideBySide } = require('./common.cjs');

function site(store) {
  const sessions = session({ store, secret: 'for this test alone', resave: false, saveUninitialized: false });
  return http.createServer((request, response) =>
    sessions(request, response, (error) => {
      if (error) return response.writeHead(500).end(String(error));
      if (request.url === '/leave') return request.session.destroy((failed) => response.writeHead(failed ? 500 : 200).end('0'));
      request.session.basket = [...(request.session.basket ?? []), request.url];
      response.end(String(request.session.basket.length));
    }),
  );
}

main(async () => {
  // connect-redis can only be imported, and `import` ignores NODE_PATH.
  const { RedisStore } = await import(`${process.env.NODE_PATH}/connect-redis/dist/connect-redis.js`);
  const store = new RedisStore({ client: await nodeRedis(), ttl: 3600 });
  const server = site(store);
  await new Promise((resolve) => server.listen(0, '127.0.0.1', resolve));
  const cookies = [];
  const visit = async (worker, path) => {
    const response = await fetch(`http://127.0.0.1:${server.address().port}${path}`, { headers: { cookie: cookies[worker] ?? '' } });
    cookies[worker] = response.headers.get('set-cookie')?.split(';')[0] ?? cookies[worker];
    const text = await response.text();
    if (!response.ok) throw new Error(text);
    return Number(text);
  };
  const baskets = await sideBySide((worker, round) => visit(worker, `/item/${round}`), 4, 50);
  const sessions = await new Promise((resolve, reject) => store.all((error, all) => (error ? reject(error) : resolve(all))));
  await visit(0, '/leave');
  return {
    growing: baskets.every((size, visited) => size === (visited % 50) + 1),
    sessions: sessions.map(({ basket }) => new Set(basket).size),
    after_leaving: [await visit(0, '/item/1'), await visit(1, '/item/1')],
  };
});

// The server of docs/build/functions.md, on a free port.
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';
import { handler } from './powertools-handler.mjs';

let previous = Promise.resolve();
const server = createServer((request, response) => {
  previous = previous
    .then(async () => response.end(JSON.stringify(await handler(await json(request), {}))))
    .catch((error) => response.writeHead(500).end(String(error)));
}).listen(0, '127.0.0.1', () => console.log(`port ${server.address().port}`));

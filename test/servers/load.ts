import { once } from 'node:events';
import { load, RetryingClient } from '../support/retrying-client.ts';

// node load.ts KIT USER PAUSE-MS ENDPOINT…: a program for the admin's machine. Puts and reads back until its standard input
// ends, then prints what became of it.

const [kit = '', user = '', pauseMs, ...endpoints] = process.argv.slice(2);
const client = new RetryingClient(kit, user, endpoints);
const over = new AbortController();
void once(process.stdin.resume(), 'end').then(() => over.abort());
process.stdout.write(JSON.stringify(await load(client, over.signal, Number(pauseMs))));
client.close();
process.stdin.destroy();

// `node --import kill-hook.ts`: kills the process before its Nth side effect, N being KILL_AT. Side effects are renames
// and links, by which files are written, child processes, and requests to the store. Counting hits the same place in a
// replay, as a timer would not. With KILL_AT_WRITE, requests that only read are not counted, nor are locks. With
// KILL_AFTER, kills it once it has printed that text. KILL_SIGNAL replaces SIGKILL at a side effect.
import childProcess from 'node:child_process';
import fs from 'node:fs';
import http2 from 'node:http2';
import { syncBuiltinESMExports } from 'node:module';

const countsWrites = Boolean(process.env.KILL_AT_WRITE);
const killAt = Number(process.env.KILL_AT_WRITE || process.env.KILL_AT);
delete process.env.KILL_AT;
delete process.env.KILL_AT_WRITE;
const killAfter = process.env.KILL_AFTER;
delete process.env.KILL_AFTER;
let effects = 0;

const noWrite = /\.lock"|"\/\w+\.\w+\/(Range|\w*(Get|List|Status)|Authenticate|Alarm|Watch|Snapshot)"/;

function counted<Args extends unknown[], Result>(original: (...args: Args) => Result): (...args: Args) => Result {
  return (...args) => {
    if (countsWrites && noWrite.test(JSON.stringify(args))) return original(...args);
    effects += 1;
    if (effects === killAt) process.kill(process.pid, process.env.KILL_SIGNAL ?? 'SIGKILL');
    return original(...args);
  };
}

if (killAt > 0) {
  const { connect } = http2;
  fs.renameSync = counted(fs.renameSync);
  fs.linkSync = counted(fs.linkSync);
  fs.promises.rename = counted(fs.promises.rename);
  childProcess.spawn = counted(childProcess.spawn) as typeof childProcess.spawn;
  http2.connect = ((...args: Parameters<typeof connect>) => {
    const session = connect(...args);
    session.request = counted(session.request.bind(session));
    return session;
  }) as typeof connect;
  syncBuiltinESMExports();
  process.on('exit', () => {
    fs.writeSync(2, `side effects: ${effects}\n`);
    // Only some runs go on to save their compiled code, so that must not count.
    effects = killAt;
  });
}

if (killAfter)
  process.stderr.write = (text: string): boolean => {
    fs.writeSync(2, text);
    return !text.includes(killAfter) || process.kill(process.pid, 'SIGKILL');
  };

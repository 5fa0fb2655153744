import { readdir, readFile, readlink } from 'node:fs/promises';
import { basename } from 'node:path';

// Finds the process that uses a socket, on Linux: the tables in /proc/net contain the socket's inode, and /proc/PID/fd
// shows which process has it open (proc(5)).

const listening = '0A';

/** Returns `name (pid N)`, or undefined on other systems and for other users' processes. */
export async function findPortOwner(port: number): Promise<string | undefined> {
  const tables = await Promise.all(['/proc/net/tcp', '/proc/net/tcp6'].map(textOf));
  return holderOf(inodesOf(tables, port));
}

/** Like `findPortOwner`, for a socket name in the abstract namespace, without its leading zero byte. */
export async function findAbstractSocketOwner(name: string): Promise<string | undefined> {
  const rows = (await textOf('/proc/net/unix')).split('\n').map((line) => line.trim().split(/\s+/));
  // The kernel shows zero bytes as @, including the bytes that pad the name.
  const named = rows.filter((fields) => fields[7]?.replace(/@+$/, '') === `@${name}`);
  return holderOf(named.map((fields) => fields[6] ?? ''));
}

async function holderOf(inodes: readonly string[]): Promise<string | undefined> {
  if (inodes.length === 0) return undefined;
  const sockets = new Set(inodes.map((inode) => `socket:[${inode}]`));
  for (const pid of await namesIn('/proc')) {
    if (/^\d+$/.test(pid) && (await holdsOneOf(pid, sockets))) {
      return `${await programOf(pid)} (pid ${pid})`;
    }
  }
  return undefined;
}

/** The inodes of the sockets on a port. Without a listening socket, an outgoing connection may occupy the port. */
function inodesOf(tables: readonly string[], port: number): readonly string[] {
  const suffix = `:${port.toString(16).toUpperCase().padStart(4, '0')}`;
  const rows = tables
    .flatMap((table) => table.split('\n'))
    .map((line) => line.trim().split(/\s+/))
    .filter((fields) => fields[1]?.endsWith(suffix));
  const listeners = rows.filter((fields) => fields[3] === listening);
  return (listeners.length > 0 ? listeners : rows).map((fields) => fields[9] ?? '');
}

async function holdsOneOf(pid: string, sockets: ReadonlySet<string>): Promise<boolean> {
  for (const fd of await namesIn(`/proc/${pid}/fd`)) {
    if (sockets.has(await readlink(`/proc/${pid}/fd/${fd}`).catch(() => ''))) return true;
  }
  return false;
}

const textOf = (path: string): Promise<string> => readFile(path, 'utf8').catch(() => '');
const namesIn = (path: string): Promise<string[]> => readdir(path).catch(() => []);

/** The name of a process's executable. A process can give itself any other name: Node calls itself MainThread. */
const programOf = (pid: string): Promise<string> =>
  readlink(`/proc/${pid}/exe`).then(
    (file) => basename(file),
    async () => (await textOf(`/proc/${pid}/comm`)).trim(),
  );

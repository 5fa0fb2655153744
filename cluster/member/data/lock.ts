import { once } from 'node:events';
import { closeSync, fstatSync, openSync } from 'node:fs';
import { createServer } from 'node:net';
import { ClusterError, messageOf } from '../../errors.ts';
import { findAbstractSocketOwner } from '../../listener/port-holder.ts';

/**
 * Locks a folder for this process. The lock is a socket in Linux's abstract namespace, named after the folder's inode:
 * the kernel removes it when the process ends for any reason, so it never becomes stale. Other systems have no lock.
 */
export class FolderLock {
  #release: (() => void) | undefined;

  private constructor(release?: () => void) {
    this.#release = release;
  }

  /**
   * @throws {@link ClusterError} `data-dir-refused` when another process has locked the folder, naming that process if
   *   possible
   */
  static async take(folder: string): Promise<FolderLock> {
    if (process.platform !== 'linux') return new FolderLock();
    // The folder stays open, so that if it is deleted, no new folder can get its inode and appear to be locked.
    const descriptor = openSync(folder, 'r');
    const { dev, ino } = fstatSync(descriptor, { bigint: true });
    const name = `quorate-${dev}-${ino}`;
    const server = createServer((socket) => socket.destroy());
    try {
      server.listen(`\0${name}`);
      await once(server, 'listening');
    } catch (cause) {
      closeSync(descriptor);
      if ((cause as NodeJS.ErrnoException).code !== 'EADDRINUSE') throw notLocked(folder, cause);
      throw held(folder, (await findAbstractSocketOwner(name)) ?? 'another process', cause);
    }
    server.unref();
    return new FolderLock(() => {
      server.close();
      closeSync(descriptor);
    });
  }

  release(): void {
    this.#release?.();
    this.#release = undefined;
  }

  [Symbol.dispose](): void {
    this.release();
  }
}

const held = (folder: string, holder: string, cause: unknown): ClusterError =>
  new ClusterError('data-dir-refused', `${holder} is using the data in ${folder}`, {
    folder,
    holder,
    cause,
    hint: 'stop that member, or use another --data-dir for this one',
  });

const notLocked = (folder: string, cause: unknown): ClusterError =>
  new ClusterError('data-dir-refused', `cannot lock ${folder}: ${messageOf(cause)}`, {
    folder,
    cause,
    hint: 'members must be able to create Unix sockets; check the restrictions of this process',
  });

// The three files that say what state a cluster is in: the plan, the record of the applied plan, and state.json. A
// command loads them once under DIR's lock, and passes that value to everything that reads or writes them.

import { statSync } from 'node:fs';
import { join } from 'node:path';
import { decodeText, maxTextSize, readWholeFile, replaceFile } from '#pki';
import { appliedPlanFile, planFile, stateFile } from './layout.ts';

export interface DirFile {
  readonly path: string;
  /** @throws {@link PkiError} `file-missing`, or another file system error. */
  read(): Promise<Buffer>;
  /**
   * Writes the file to the disk at once. Later reads return the new text.
   * @param target - The file to replace, if `path` is a link that has to stay.
   */
  commit(text: string, mode: number, target?: string): Promise<void>;
  /** Returns the file with the content that it has on the disk now. Later changes by others do not show in it. */
  load(): DirFile;
  /** Takes over what was written without `commit`, as by an editor or by a process that needs no lock. */
  refresh(): void;
}

export interface DirState {
  /** DIR, absolute. */
  readonly dir: string;
  readonly planFile: DirFile;
  readonly recordFile: DirFile;
  readonly stateFile: DirFile;
}

const fileOnDisk = (path: string): DirFile => ({
  path,
  read: () => readWholeFile(path, maxTextSize),
  commit: (text, mode, target = path) => replaceFile(target, text, mode),
  load: () => new LoadedFile(path),
  refresh() {},
});

/** Differs after every write, because Quorate replaces the inode, and an editor at least moves the times. */
function versionOf(path: string): string | undefined {
  try {
    const { ino, size, mtimeNs, ctimeNs } = statSync(path, { bigint: true });
    return `${ino} ${size} ${mtimeNs} ${ctimeNs}`;
  } catch {
    return undefined;
  }
}

function readVersion(path: string): { readonly version: string | undefined; readonly content: Promise<Buffer> } {
  // The version is taken first, so that a write in between causes another read, and is not missed.
  const version = versionOf(path);
  const content = readWholeFile(path, maxTextSize);
  // A file that can't be read stops only the code that asks for it.
  content.catch(() => {});
  return { version, content };
}

class LoadedFile implements DirFile {
  readonly path: string;
  #loaded: ReturnType<typeof readVersion>;

  constructor(path: string) {
    this.path = path;
    this.#loaded = readVersion(path);
  }

  read(): Promise<Buffer> {
    return this.#loaded.content;
  }

  async commit(text: string, mode: number, target = this.path): Promise<void> {
    await replaceFile(target, text, mode);
    this.#loaded = { version: versionOf(this.path), content: Promise.resolve(Buffer.from(text)) };
  }

  load(): DirFile {
    this.refresh();
    return this;
  }

  refresh(): void {
    if (versionOf(this.path) !== this.#loaded.version) this.#loaded = readVersion(this.path);
  }
}

/**
 * The state of a DIR that is not locked, and that other commands may therefore change: each read goes to the disk. Code
 * that has a session uses the session's state instead, or a command would not see what that code writes.
 */
export const onDisk = (dir: string): DirState => ({
  dir,
  planFile: fileOnDisk(join(dir, planFile)),
  recordFile: fileOnDisk(join(dir, appliedPlanFile)),
  stateFile: fileOnDisk(join(dir, stateFile)),
});

/**
 * Loads the three files. The result is valid while the caller holds DIR's lock. A state that is already loaded is brought
 * up to date, so that a nested command and the outer one see each other's commits.
 */
export const loadDirState = ({ dir, planFile, recordFile, stateFile }: DirState): DirState => ({
  dir,
  planFile: planFile.load(),
  recordFile: recordFile.load(),
  stateFile: stateFile.load(),
});

/** @throws {@link PkiError} `file-missing`, `text-unreadable`, or another file system error. */
export const textOf = async (file: DirFile): Promise<string> => decodeText(await file.read(), file.path);

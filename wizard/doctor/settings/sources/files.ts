// The files of one run of `quorate doctor`: those that were given, and those that they name.

import { stat } from 'node:fs/promises';
import { basename, resolve } from 'node:path';
import { decodeText, hasUtf16Bom, PkiError, readBytes } from '#pki';
import { quoteShellIfNeeded } from '#templates';
import { WizardError } from '../../../util/errors/errors.ts';
import { type DoctorFinding, doctorSkippedFinding } from '../../finding.ts';
import { markTemplateValues } from '../values.ts';
import { detectSourceFormat, type SourceFormat, sourceFormats } from './format.ts';
import type { LaunchContext } from './launch.ts';

export interface SourceFile {
  /** For messages. */
  readonly name: string;
  /** Absolute. For an embedded file, the path that it is written to. */
  readonly path: string;
  readonly text: string;
  readonly format: SourceFormat;
  /** Why the text may lack settings. */
  readonly gaps: readonly string[];
  /** The file that it is embedded in. */
  readonly container?: string;
}

const maxFileBytes = 1024 * 1024;
/** Rendered charts include the schemas of their custom resources. */
const maxManifestBytes = 8 * maxFileBytes;
const maxFiles = 500;

function sourceOf(name: string, path: string, content: string): SourceFile {
  const { text, hasTemplateLogic } = markTemplateValues(content.replaceAll('\r\n', '\n'));
  const gaps = hasTemplateLogic ? [`${name} is a template with conditions or loops`] : [];
  const format = detectSourceFormat(path, text);
  if (format === 'environment' && !hasTemplateLogic && /^[\w \t]*‹/m.test(text))
    gaps.push(`${name} is a template that generates names of variables`);
  return { name, path: resolve(path), text, format, gaps };
}

async function readSource(path: string): Promise<SourceFile> {
  const bytes = await readBytes(path, maxManifestBytes);
  const refused = (what: string, hint?: string): WizardError =>
    new WizardError('files-refused', `${path} is ${what}`, { hint });
  const isManifest = (): boolean => detectSourceFormat(path, bytes.toString('utf8', 0, maxFileBytes)) === 'manifest';
  if (bytes.length > maxManifestBytes || (bytes.length > maxFileBytes && !isManifest()))
    throw refused(
      'too large: the limit is 8 MiB for Kubernetes manifests, and 1 MiB for other files',
      'check only the part that starts etcd',
    );
  if (hasUtf16Bom(bytes) && !/\.ya?ml$/.test(path))
    throw refused(
      'encoded in UTF-16, which etcd reads in YAML files only',
      `save it as UTF-8: iconv -f UTF-16 -t UTF-8 ${quoteShellIfNeeded(path)}`,
    );
  return sourceOf(path, path, decodeText(bytes, path));
}

export class SourceFiles {
  /** Errors in the syntax of the files, and the parts that were skipped. */
  readonly findings: DoctorFinding[] = [];
  readonly #given: SourceFile[];
  readonly #used = new Set<SourceFile>();
  readonly #read = new Set<string>();
  #unreadParts = 0;

  private constructor(given: SourceFile[]) {
    this.#given = given;
    for (const { name } of given) this.#read.add(name);
  }

  /** @throws {@link WizardError} `files-refused`, PkiError for a file that can't be read */
  static async open(paths: readonly string[]): Promise<SourceFiles> {
    return new SourceFiles(await Promise.all([...new Set(paths)].map(readSource)));
  }

  /** The names of all files that were read. */
  get read(): readonly string[] {
    return [...this.#read];
  }

  /** The number of drop-ins and the like that exist, but could not be read. */
  get unreadParts(): number {
    return this.#unreadParts;
  }

  noteUnreadPart(path: string, why: string): void {
    this.#unreadParts++;
    this.skip(path, why);
  }

  skip(where: string, why: string): void {
    this.findings.push(doctorSkippedFinding(where, 'contents', why));
  }

  noteRead(path: string): void {
    this.#read.add(path);
  }

  /** The next given file that no other one has named. */
  next(): SourceFile | undefined {
    // Drop-ins come after the units that they belong to.
    const rank = ({ format, path }: SourceFile): number =>
      2 * sourceFormats.indexOf(format) + Number(path.endsWith('.conf'));
    const [file] = this.unused().sort((a, b) => rank(a) - rank(b));
    if (file !== undefined) this.#used.add(file);
    return file;
  }

  /**
   * Adds a file that a script writes or a ConfigMap contains.
   * @param use - `named`: it is only read if a setting names it
   */
  embed(container: string, path: string, content: string, use: 'always' | 'named'): void {
    if (this.#given.length >= maxFiles) {
      this.skip(container, `it embeds more than ${maxFiles} files`);
      return;
    }
    const file = { ...sourceOf(`${container} (${basename(path)})`, path, content), container };
    this.#given.push(file);
    const isRelevant = file.format === 'configuration' || /\betcd\b|^ETCD_/m.test(content);
    if (use === 'named' || !isRelevant) this.#used.add(file);
  }

  /** The file at exactly this path; undefined if it can't be read. */
  async at(path: string): Promise<SourceFile | undefined> {
    const file = this.#given.find((each) => each.path === path) ?? (await this.#readLocal(path));
    if (!('text' in file)) {
      // A link to /dev/null disables a drop-in, and .env may be a folder.
      if (!file.isMissing && file !== irregular) this.noteUnreadPart(path, `it ${file.reason}`);
      return undefined;
    }
    this.#used.add(file);
    return file;
  }

  /**
   * Finds a file that a setting names. Given files come first, because they may be copies from another machine.
   * @returns the file, or why it can't be read
   */
  async follow(
    path: string,
    format: SourceFormat,
    { locate }: Pick<LaunchContext, 'locate'>,
  ): Promise<SourceFile | ReadFailure> {
    const local = locate(path);
    const alike = this.#given.filter((file) => file.format === format);
    const named =
      this.#given.find((file) => local !== undefined && file.path === resolve(local)) ??
      alike.find((file) => basename(file.path) === basename(path));
    const [only, ...others] = this.unused().filter((file) => file.format === format);
    const given = named ?? (others.length === 0 && format !== 'script' ? only : undefined);
    const found = named !== undefined || local === undefined ? missing : await this.#readLocal(local);
    // An installed package has a file of that name too, with nothing but comments.
    if (given === undefined || ('text' in found && found.format === format)) return found;
    this.#used.add(given);
    return given;
  }

  async #readLocal(path: string): Promise<SourceFile | ReadFailure> {
    if (this.#read.size >= maxFiles)
      return { isMissing: false, reason: `was skipped: the limit of ${maxFiles} files was reached` };
    try {
      if (!(await stat(path)).isFile()) return irregular;
      const file = await readSource(path);
      this.#read.add(path);
      return file;
    } catch (cause) {
      const { code } = cause as NodeJS.ErrnoException;
      if (code === 'ENOENT' || code === 'ENOTDIR') return missing;
      if (code === undefined && !(cause instanceof PkiError)) throw cause;
      return { isMissing: false, reason: `can't be read: ${(cause as Error).message}` };
    }
  }

  /** The given files that have not been examined or named yet. */
  unused(): SourceFile[] {
    return this.#given.filter((file) => !this.#used.has(file));
  }
}

export interface ReadFailure {
  readonly isMissing: boolean;
  /** Phrased to follow the path in a message. */
  readonly reason: string;
}

const irregular: ReadFailure = { isMissing: false, reason: 'is not a regular file' };
const missing: ReadFailure = { isMissing: true, reason: 'was not found' };

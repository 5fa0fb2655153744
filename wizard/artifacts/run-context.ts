import type { Authority } from '#pki';
import { openDirAuthority, type PassphraseSource } from '../dir/authority.ts';
import type { DirState } from '../dir/dir-state.ts';
import { pkiFolder } from '../dir/layout.ts';
import { readTrustBundle, serverCaFolder } from '../dir/rotation-stage.ts';
import type { Session } from '../dir/session.ts';
import type { Plan } from '../plan/plan.ts';

/** What the steps of one run share. */
export class ArtifactRunContext {
  readonly dir: string;
  readonly dirState: DirState;
  readonly now: () => Date;
  readonly passwords: ReadonlyMap<string, string>;
  readonly passphrases: PassphraseSource;
  readonly plan: Plan | undefined;
  /** By user. Each password is hashed once: hashing is slow, and all members should get the same file. */
  readonly hashes = new Map<string, Promise<string>>();
  /** Set by a step that has signed a revocation list, whose copies are then outdated. */
  hasNewCrl = false;
  #authority: Promise<Authority> | undefined;
  #outgoing: Promise<Authority> | undefined;
  #trust: Promise<string> | undefined;

  constructor(
    {
      dir,
      dirState,
      now,
      passphrases,
      plan,
    }: Pick<Session, 'dir' | 'dirState' | 'now' | 'passphrases'> & { readonly plan?: Plan },
    passwords: ReadonlyMap<string, string> = new Map(),
  ) {
    this.dir = dir;
    this.dirState = dirState;
    this.now = now;
    this.passwords = passwords;
    this.passphrases = passphrases;
    this.plan = plan;
  }

  /** The CA. The first call opens or creates it with `open`. */
  authority(open = (): Promise<Authority> => openDirAuthority(this)): Promise<Authority> {
    this.#authority ??= open();
    return this.#authority;
  }

  /** The CA that signs the certificates of members. It differs from `authority` only during a rotation. */
  async serverAuthority(): Promise<Authority> {
    const folder = await serverCaFolder(this.dir);
    if (folder === pkiFolder) return this.authority();
    this.#outgoing ??= openDirAuthority(this, folder);
    return this.#outgoing;
  }

  /** The trusted root certificates in PEM. Only asked for once the CA exists. */
  trust(): Promise<string> {
    this.#trust ??= readTrustBundle(this.dir);
    return this.#trust;
  }

  async close(): Promise<void> {
    // If the CA could not be opened, the step that needed it has reported that.
    for (const opened of [this.#authority, this.#outgoing]) await (await opened?.catch(() => undefined))?.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

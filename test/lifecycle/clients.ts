import { cp, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Credentials } from './etcdctl.ts';

/** A user's own copy of a client kit. */
export interface Kit {
  readonly user: string;
  readonly folder: string;
  readonly invited: boolean;
}

export interface EndedKit extends Kit {
  /** `user`: the user was removed or revoked. `ca`: only its CA is no longer trusted. */
  readonly endedWith: 'user' | 'ca';
}

const endpointsPattern = /(?<=ETCDCTL_ENDPOINTS=['"]?)https:[^'"\s]*/;

export async function credentialsOf({ user, folder }: Pick<Kit, 'user' | 'folder'>): Promise<Credentials> {
  const [endpoints = ''] = endpointsPattern.exec(await readFile(join(folder, `${user}.env`), 'utf8')) ?? [];
  return {
    ca: join(folder, 'ca.crt'),
    certificate: join(folder, `${user}.crt`),
    key: join(folder, `${user}.key`),
    endpoints: endpoints.split(','),
  };
}

/** The kits that users have. Users keep every kit they ever had, and go on trying them after their access has ended. */
export class Clients {
  readonly current = new Map<string, Kit>();
  readonly ended: EndedKit[] = [];
  /** The passwords that were handed out, and whether their users were removed since. */
  readonly passwords: { readonly user: string; readonly password: string; hasEnded: boolean }[] = [];
  readonly #home: string;
  readonly #dir: string;
  #superseded: Kit[] = [];
  #ofOldCa = new Set<Kit>();
  #count = 0;

  constructor(home: string, dir: string) {
    this.#home = home;
    this.#dir = dir;
  }

  newFolder(user: string): string {
    this.#count += 1;
    return join(this.#home, `${user}-${this.#count}`);
  }

  use(kit: Kit): void {
    const before = this.current.get(kit.user);
    if (before !== undefined) this.#superseded.push(before);
    this.current.set(kit.user, kit);
  }

  /** The administrator sends the user the kit in DIR. */
  async receiveKit(user: string): Promise<void> {
    const folder = this.newFolder(user);
    await cp(join(this.#dir, 'users', user), folder, { recursive: true });
    this.use({ user, folder, invited: false });
    await this.receivePassword(user);
  }

  async receivePassword(user: string): Promise<void> {
    const folder = join(this.#dir, 'users', user);
    const password = (await readFile(join(folder, `${user}.password`), 'utf8').catch(() => '')).trim();
    if (password === '' || this.passwords.some((each) => each.password === password)) return;
    this.#endPasswords(user);
    this.passwords.push({ user, password, hasEnded: false });
  }

  #endPasswords(user: string): void {
    for (const each of this.passwords) if (each.user === user) each.hasEnded = true;
  }

  /** Also ends the password, as a removal and the revocation of a compromised key do. */
  remove(user: string): void {
    this.end(user);
    this.#endPasswords(user);
  }

  /** A copy of the kit that can be changed in place. */
  async duplicate(kit: Kit): Promise<Kit> {
    const folder = this.newFolder(kit.user);
    await cp(kit.folder, folder, { recursive: true });
    return { ...kit, folder };
  }

  /** Gives every user the present CA certificates and endpoints by hand. */
  async catchUp(): Promise<void> {
    const { ca, endpoints } = await credentialsOf({ user: 'root', folder: join(this.#dir, 'users', 'root') });
    for (const { user, folder } of this.current.values()) {
      await cp(ca, join(folder, 'ca.crt'));
      const settings = join(folder, `${user}.env`);
      await writeFile(settings, (await readFile(settings, 'utf8')).replace(endpointsPattern, endpoints.join(',')));
    }
  }

  end(user: string): void {
    const kits = [...this.#superseded, ...this.current.values()].filter((kit) => kit.user === user);
    this.#superseded = this.#superseded.filter((kit) => kit.user !== user);
    this.current.delete(user);
    this.ended.push(...kits.map((kit) => ({ ...kit, endedWith: 'user' as const })));
  }

  /** Ends the kits that a user had before the present one. */
  endEarlier(user: string): void {
    const kit = this.current.get(user);
    this.current.delete(user);
    this.end(user);
    if (kit !== undefined) this.use(kit);
  }

  /** Every user waits for a new kit. */
  withdrawAll(): void {
    this.#superseded.push(...this.current.values());
    this.current.clear();
  }

  /** Call it before a rotation begins. */
  noteRotation(): void {
    this.#ofOldCa = new Set([...this.#superseded, ...this.current.values()]);
  }

  endKitsOfOldCa(): void {
    this.#endWithCa(this.#superseded.filter((kit) => this.#ofOldCa.has(kit)));
  }

  /** Their users wait for another kit. */
  withdrawKitsOfNewCa(): Kit[] {
    const kits = [...this.current.values()].filter((kit) => !this.#ofOldCa.has(kit));
    for (const { user } of kits) this.current.delete(user);
    this.#superseded.push(...kits);
    return kits;
  }

  endKitsOfNewCa(): void {
    this.#endWithCa(this.#superseded.filter((kit) => !this.#ofOldCa.has(kit)));
  }

  #endWithCa(kits: readonly Kit[]): void {
    this.#superseded = this.#superseded.filter((kit) => !kits.includes(kit));
    this.ended.push(...kits.map((kit) => ({ ...kit, endedWith: 'ca' as const })));
  }
}

// What users do at the portal: they try every invitation that they have ever got, and renew every kit.
import { cp } from 'node:fs/promises';
import { Violation } from '../violation.ts';
import type { Administrator } from './administrator.ts';
import { isValid, type Model, type Secret } from './model.ts';

interface Invitation extends Secret {
  readonly link: string;
  readonly code: string;
}

interface Surroundings {
  readonly administrator: Administrator;
  readonly model: Model;
  readonly models: readonly Model[];
  newFolder(user: string): string;
  takeKit(folder: string, origin: Secret): Promise<void>;
}

export class PortalUsers {
  readonly #world: Surroundings;
  readonly #invitations: Invitation[] = [];
  readonly #kits: (Secret & { readonly folder: string })[] = [];

  constructor(world: Surroundings) {
    this.#world = world;
  }

  /** Takes the link and the code from a command's output, if it has them. */
  keepInvitation(user: string, printed: string): void {
    const [link, code] = [/^https:\S+/m.exec(printed)?.[0], /^\s*code: +(\S+)/m.exec(printed)?.[1]];
    if (link === undefined || code === undefined) return;
    this.#invitations.push({ user, kind: 'invitation', step: this.#world.model.step, link, code });
  }

  async useEverything(): Promise<void> {
    const world = this.#world;
    for (const kit of [...this.#kits]) {
      const folder = world.newFolder(kit.user);
      await cp(kit.folder, folder, { recursive: true });
      if ((await world.administrator.run(['user', 'renew', folder])).code === 0) await world.takeKit(folder, kit);
    }
    for (const invitation of this.#invitations) {
      const { user, link, code } = invitation;
      const folder = world.newFolder(user);
      const output = await world.administrator.run(['join', link, '--code-env', 'CODE', '--out', folder], {
        CODE: code,
      });
      if (output.code !== 0) continue;
      if (!world.models.some((model) => isValid(model, invitation)))
        throw new Violation('revocation', `${user}'s invitation of step ${invitation.step} works`, user);
      const kit = { user, kind: 'certificate', step: world.model.step, folder } as const;
      this.#kits.push(kit);
      await world.takeKit(folder, kit);
    }
  }
}

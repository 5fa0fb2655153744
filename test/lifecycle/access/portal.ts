// What users do at the portal: they sign in, try every invitation that they have ever got, and renew every kit.
import { cp } from 'node:fs/promises';
import { eventually } from '../../support/wait.ts';
import { signInLink } from '../../wizard/portal/kits.ts';
import type { TestProvider } from '../../wizard/portal/provider.ts';
import { Violation } from '../violation.ts';
import type { Administrator } from './administrator.ts';
import { employee, heldBy, isValid, type Model, type Secret } from './model.ts';

interface Invitation extends Secret {
  readonly link: string;
  readonly code: string;
  isUsed: boolean;
}

interface Surroundings {
  readonly administrator: Administrator;
  readonly folder: string;
  readonly portalUrl: string;
  readonly provider: TestProvider | undefined;
  readonly model: Model;
  readonly models: readonly Model[];
  newFolder(user: string): string;
  takeKit(folder: string, origin: Secret): Promise<void>;
}

/** The portal says so while an end date restarts the only member. */
const unavailable = /try again in a moment/i;

const mustAdmit = (model: Model, invitation: Invitation): boolean =>
  isValid(model, invitation) && heldBy(model, invitation.user).size > 0;

export class PortalUsers {
  readonly #world: Surroundings;
  readonly #invitations: Invitation[] = [];
  readonly #kits: (Secret & { readonly folder: string })[] = [];
  #requestedIn: number | undefined;

  constructor(world: Surroundings) {
    this.#world = world;
  }

  /** Takes the link and the code from a command's output, if it has them. */
  keepInvitation(user: string, printed: string): void {
    const [link, code] = [/^https:\S+/m.exec(printed)?.[0], /^\s*code: +(\S+)/m.exec(printed)?.[1]];
    if (link === undefined || code === undefined) return;
    this.#invitations.push({ user, kind: 'invitation', step: this.#world.model.step, link, code, isUsed: false });
  }

  async signIn(group: string): Promise<void> {
    const { provider, folder, portalUrl, models } = this.#world;
    provider?.directory.set(employee, { groups: [group] });
    const isBlocked = models.map((model) => model.group === 'blocked');
    const signedIn = await eventually('the portal reaches the cluster', () =>
      signInLink({ home: folder, url: portalUrl }, employee).catch((error: Error) =>
        unavailable.test(error.message) ? undefined : Promise.reject(error),
      ),
    ).catch((error: Error) => {
      if (!isBlocked.includes(true)) throw new Violation('access', `${employee} can't sign in: ${error.message}`);
    });
    if (signedIn !== undefined && !(await this.#join(employee, signedIn)) && !isBlocked.includes(true))
      throw new Violation('access', `${employee} can't join`, employee);
  }

  /** A step sends one request, also if its approval is run again. */
  async requestRole(role: string, date: string): Promise<void> {
    if (this.#requestedIn === this.#world.model.step) return;
    this.#requestedIn = this.#world.model.step;
    const { folder = '' } = this.#kits.findLast(({ user }) => user === employee) ?? {};
    await this.#world.administrator.run([
      'user',
      'request',
      folder,
      '--role',
      role,
      '--until',
      date,
      '--reason',
      'on call',
    ]);
  }

  async leave(): Promise<void> {
    this.#world.provider?.directory.set(employee, { groups: [] });
    await this.#renewKits();
  }

  async useEverything(): Promise<void> {
    await this.#renewKits();
    for (const invitation of this.#invitations) {
      const { user, step } = invitation;
      const { models } = this.#world;
      const works = await this.#join(user, invitation);
      if (works && (invitation.isUsed || !models.some((model) => isValid(model, invitation))))
        throw new Violation('revocation', `${user}'s invitation of step ${step} works`, user);
      const isLatest = invitation === this.#invitations.findLast((each) => each.user === user);
      const isDue = isLatest && !invitation.isUsed && models.every((model) => mustAdmit(model, invitation));
      if (!works && isDue) throw new Violation('access', `${user}'s invitation of step ${step} fails`, user);
      invitation.isUsed ||= works;
    }
  }

  async #renewKits(): Promise<void> {
    const world = this.#world;
    for (const kit of this.#kits) {
      const folder = world.newFolder(kit.user);
      await cp(kit.folder, folder, { recursive: true });
      if ((await world.administrator.run(['user', 'renew', folder])).code === 0) await world.takeKit(folder, kit);
    }
  }

  /** @returns Whether the user has got a kit. */
  async #join(user: string, { link, code }: Pick<Invitation, 'link' | 'code'>): Promise<boolean> {
    const world = this.#world;
    const folder = world.newFolder(user);
    process.env.JOIN_CODE = code;
    const output = await eventually('the portal reaches the cluster', async () => {
      const tried = await world.administrator.run(['join', link, '--code-env', 'JOIN_CODE', '--out', folder]);
      return unavailable.test(tried.stderr) ? undefined : tried;
    });
    if (output.code !== 0) return false;
    const kit = { user, kind: 'certificate', step: world.model.step + 1, folder } as const;
    this.#kits.push(kit);
    await world.takeKit(folder, kit);
    return true;
  }
}

// How a user reaches each state of each way of enrolling, and what the page then has to say.

import { createPublicKey } from 'node:crypto';
import { shortFingerprint } from '#pki';
import { type Invitation, maxCodeTries } from '../../../../wizard/access/records/invitations.ts';
import { withdrawInvitation } from '../../../../wizard/portal/decisions.ts';
import type { endings, Way } from '../../../../wizard/portal/endings.ts';
import { runOk } from '../kits.ts';
import { newPublicKey } from './requests.ts';
import {
  callbackAfterSignIn,
  deskOf,
  enterCode,
  fillRequest,
  heading,
  invite,
  openOffer,
  openScene,
  press,
  recordsOfUser,
  type Scene,
  signIn,
} from './scene.ts';

/** The heading of the state, and steps that lead to it. Each further function is another route. */
type Row = readonly [heading: string, ...routes: ((scene: Scene) => Promise<unknown>)[]];

/** A sign-in needs no approval, so it never waits. */
type States = {
  readonly [W in Way]: Record<keyof (typeof endings)[W] | 'done' | (W extends 'sign-in' ? never : 'waiting'), Row>;
};

const run = ({ t, cluster }: Scene, ...words: string[]) => runOk(t, cluster, ...words);
const remove = (scene: Scene) => run(scene, 'user', 'remove', scene.name, '--yes');

async function changeRecord(scene: Scene, change: Partial<Invitation> | 'delete'): Promise<void> {
  const { records } = await scene.portal.connection();
  for (const { id, ...record } of await recordsOfUser(scene))
    await (change === 'delete' ? records.withdraw(id) : records.invite(id, { ...record, ...change }));
}

const expire = (scene: Scene) => changeRecord(scene, { ends: new Date(Date.now() - 1_000).toISOString() });

async function revokeDevice(scene: Scene): Promise<void> {
  const [{ device = '' } = {}] = await scene.portal.register.validOf(scene.name);
  await run(scene, 'device', 'revoke', device, '--yes', '--no-restart');
}

/** The cluster's clock is not ahead, so the portal keeps the connection that it has. */
async function waitElevenMinutes({ t, portal, clock }: Scene): Promise<void> {
  const [original, connection] = [portal.connection, await portal.connection()];
  portal.connection = async () => connection;
  clock.aheadMs = 11 * 60_000;
  t.teardown(() => {
    clock.aheadMs = 0;
    portal.connection = original;
  });
}

const createKey = ({ page }: Scene) => press(page, 'Create my key');
const reload = ({ page }: Scene) => page.reload();
const isDone = ({ page }: Scene) => heading(page, 'You have access');
const isWaiting = ({ page }: Scene) => heading(page, 'Waiting for an administrator');

type Step = (scene: Scene) => Promise<unknown>;

const steps =
  (...all: readonly Step[]): Step =>
  async (scene) => {
    for (const step of all) await step(scene);
  };

/** Invites the user, and enters the right code after these steps. */
const enterAfter =
  (...between: readonly Step[]): Step =>
  async (scene) => {
    const { link, code } = await invite(scene);
    await steps(...between)(scene);
    await scene.page.goto(link);
    await enterCode(scene.page, code);
  };

const offered: Step = async (scene) => openOffer(scene.page, await invite(scene));
export const joined = steps(offered, createKey, isDone);
const keySent = steps(async (scene) => openOffer(scene.page, await invite(scene, '--approve')), createKey, isWaiting);

export const requested = steps(fillRequest, ({ page }) => press(page, 'Send request'), isWaiting);
export const withdrawRequest: Step = ({ page }) => press(page, 'Withdraw or correct my request');
const approve: Step = async (scene) =>
  run(
    scene,
    'user',
    'approve',
    scene.name,
    '--fingerprint',
    (await scene.page.textContent('[data-fingerprint]')) ?? '',
  );
export const granted = steps(requested, approve, reload, isDone);
const reject: Step = (scene) => run(scene, 'user', 'reject', scene.name, '--reason', 'ask <b>first</b>');
const revokeRole: Step = (scene) => run(scene, 'user', 'revoke', scene.name, 'writer', '--yes');

const signedIn = steps(signIn, ({ page }) => heading(page, 'You get access as'));
export const signedInWithKit = steps(signedIn, createKey, isDone);

/** Does something while the page is closed, so that it can't poll in between. */
const whileAway =
  (...between: readonly Step[]): Step =>
  async (scene) => {
    const address = scene.page.url();
    await scene.page.goto('about:blank');
    await steps(...between)(scene);
    await scene.page.goto(address);
  };

const approveByName: Step = async (scene) => {
  const [{ key = '' } = {}] = await recordsOfUser(scene);
  await run(scene, 'user', 'approve', scene.name, '--fingerprint', shortFingerprint(createPublicKey(key)));
};

const withdraw: Step = async (scene) => {
  const desk = await deskOf(scene);
  for (const each of await recordsOfUser(scene)) await withdrawInvitation(desk, each);
};

const signInWithoutGroup: Step = async (scene) => {
  const callback = await callbackAfterSignIn(scene);
  scene.directory.set(scene.name, { groups: ['staff'] });
  await scene.page.goto(callback);
};

const ended = 'An administrator has ended your access.';
const revoked = 'An administrator has revoked this kit.';
const roleless = 'You have no role any more.';

export const states: States = {
  invitation: {
    waiting: ['Waiting for an administrator', keySent],
    done: ['You have access', joined],
    expired: ['This invitation has expired.', enterAfter(expire), steps(offered, expire, createKey)],
    rejected: ['An administrator has rejected your key.', steps(keySent, reject)],
    removed: [ended, enterAfter(remove), steps(joined, remove, reload)],
    roleless: [roleless, enterAfter(revokeRole)],
    used: [
      'This invitation was used already.',
      steps(joined, expire, reload),
      async (scene) => {
        const invitation = await invite(scene);
        await openOffer(scene.page, invitation);
        const other = await openScene(scene.t, scene, scene.name);
        await openOffer(other.page, invitation);
        await steps(createKey, isDone)(other);
        await createKey(scene);
      },
    ],
    revoked: [revoked, steps(joined, revokeDevice, reload)],
    withdrawn: ['This invitation was withdrawn.', enterAfter(withdraw)],
    replaced: ['This invitation was withdrawn.', enterAfter(invite)],
    cancelled: [
      'This invitation was cancelled after too many wrong codes.',
      enterAfter((scene) => changeRecord(scene, { tries: maxCodeTries })),
    ],
    superseded: [
      'Another browser or terminal has sent a key for this invitation.',
      async (scene) => {
        const invitation = await invite(scene, '--approve');
        await openOffer(scene.page, invitation);
        await steps(createKey, isWaiting)(scene);
        const [{ id = '' } = {}] = await recordsOfUser(scene);
        await scene.portal.enrolment.join(id, { code: invitation.code }, { key: newPublicKey() });
      },
    ],
    unknown: [
      'This invitation is no longer valid.',
      steps(offered, (scene) => changeRecord(scene, 'delete'), createKey),
    ],
  },
  request: {
    waiting: ['Waiting for an administrator', requested],
    done: ['You have access', granted],
    expired: ['This request has expired.', steps(requested, expire, reload)],
    rejected: ['An administrator has rejected your request.', steps(requested, reject, reload)],
    removed: [ended, steps(granted, remove, reload)],
    roleless: [roleless, steps(requested, whileAway(approveByName, revokeRole))],
    used: ['The kit of this request was issued, and can no longer be downloaded.', steps(granted, expire, reload)],
    revoked: [revoked, steps(granted, revokeDevice, reload)],
    withdrawn: [
      'An administrator has withdrawn the approval of your request.',
      steps(requested, whileAway(approveByName, withdraw)),
    ],
    retracted: ['You have withdrawn your request.', steps(requested, withdrawRequest)],
    unknown: [
      'The portal no longer has your request.',
      steps(requested, (scene) => changeRecord(scene, 'delete'), reload),
    ],
  },
  'sign-in': {
    done: [
      'You have access',
      signedInWithKit,
      // Another user is removed while this one is at the provider.
      async (scene) => {
        const other = await openScene(scene.t, scene);
        await signedIn(other);
        const callback = await callbackAfterSignIn(scene);
        await remove(other);
        await scene.page.goto(callback);
        await createKey(scene);
      },
    ],
    expired: [
      'This sign-in has expired.',
      steps(signedIn, waitElevenMinutes, createKey),
      steps(signedIn, waitElevenMinutes, (scene) => changeRecord(scene, 'delete'), createKey),
    ],
    rejected: ['None of your groups has access.', signInWithoutGroup],
    removed: [
      ended,
      steps(signedIn, remove, createKey),
      // The user is removed while they are at the provider for a second sign-in.
      async (scene) => {
        await signedIn(scene);
        await scene.page.context().clearCookies();
        const callback = await callbackAfterSignIn(scene);
        await remove(scene);
        await scene.page.goto(callback);
      },
    ],
    roleless: [
      roleless,
      async (scene) => {
        await signedIn(scene);
        scene.directory.set(scene.name, { groups: [] });
        await scene.t.throwsAsync(async () => scene.portal.signIn?.refresh(scene.name), { code: 'signed-out' });
        await createKey(scene);
      },
    ],
    used: [
      'The kit of this sign-in was issued already.',
      steps(signedInWithKit, ({ page }) => press(page, 'Remove my key'), reload),
    ],
    revoked: [revoked, steps(signedInWithKit, revokeDevice, reload)],
    unknown: [
      'This sign-in has expired, or was started in another browser.',
      steps(signedIn, ({ page }) => page.context().clearCookies(), reload),
      steps(signedIn, waitElevenMinutes, reload),
    ],
  },
};

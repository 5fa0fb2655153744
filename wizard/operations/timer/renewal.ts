// Checks whether the certificates on hosts renew automatically, and schedules that.

import { join } from 'node:path';
import { authorityState, readCertificate } from '#pki';
import { portalArtifacts } from '../../artifacts/portal.ts';
import { readManagedCertificates } from '../../certificates/managed.ts';
import type { DirState } from '../../dir/dir-state.ts';
import { pkiFolder } from '../../dir/layout.ts';
import type { Session } from '../../dir/session.ts';
import { readUpkeepResults } from '../../dir/upkeep-record.ts';
import { runtimeFor } from '../../members/runtime/runtimes.ts';
import type { Plan } from '../../plan/plan.ts';
import type { Finding } from '../../util/errors/finding.ts';
import { command } from '../../util/errors/hints.ts';
import { notRunFinding, observeTimerRun, runTimerNow } from './last-run.ts';
import { checkUnattendedLogin } from './login.ts';
import { checkRootJobDir } from './root-job.ts';
import {
  canManageTimers,
  dirOfTimer,
  hasSystemd,
  hasTimer,
  installTimer,
  isTimerActive,
  lingerCommand,
  startTimer,
  timerHasIdentity,
  timerHasPassphrase,
  timerStartsAtBoot,
  timerStopsAtLogout,
  timerUnitName,
} from './timer.ts';

type Place = Pick<Session, 'dir' | 'dirState' | 'signal'>;

const encryptedCaObstacle: Finding = {
  what: "a timer can't type the passphrase of the CA key",
  hint: 'save the passphrase in a file that only you can read, which the command takes as --ca-passphrase-file FILE',
};

async function isCaEncrypted(dir: string): Promise<boolean> {
  const authority = await authorityState(join(dir, pkiFolder));
  return authority.state === 'whole' && authority.keyIsEncrypted;
}

async function checkScheduler(plan: Plan, dir: string): Promise<readonly Finding[]> {
  const unsafe = await checkRootJobDir(dir);
  if (unsafe !== undefined) return [unsafe];
  if (!hasSystemd())
    return [
      {
        what: 'this machine has no systemd for a timer',
        hint: 'use cron, for which the command prints a line',
      },
    ];
  if (!(await canManageTimers()))
    return [{ what: "this user's systemd is not running", hint: 'log in directly, not with su or sudo' }];
  const other = (await dirOfTimer(plan)) ?? dir;
  if (other === dir) return [];
  return [
    { what: `${timerUnitName(plan)} belongs to the cluster of the same name in ${other}`, hint: 'remove that timer' },
  ];
}

/**
 * Lists what would keep a timer on this machine from renewing certificates. Each hint is a step to take before
 * `quorate upkeep --install`.
 */
const findRenewalObstacles = async (plan: Plan, place: Place): Promise<readonly Finding[]> => [
  ...((await runtimeFor(plan).driver.manager(place.dirState)) === 'ssh' ? await checkUnattendedLogin(plan, place) : []),
  ...((await isCaEncrypted(place.dir)) ? [encryptedCaObstacle] : []),
  ...(await checkScheduler(plan, place.dir)),
];

/**
 * Installs the timer, and runs it once. The caller must not hold DIR's lock.
 * @returns The problems found. The list is empty if that run succeeded.
 */
export async function scheduleRenewal(plan: Plan, place: Place): Promise<readonly Finding[]> {
  const { dir } = place;
  // Keep an existing timer if it has a passphrase file or an age key, which a new timer would lack.
  const hasPassphrase = (await hasTimer(plan, dir)) && (await timerHasPassphrase(plan));
  const obstacles = (await findRenewalObstacles(plan, place)).filter(
    (each) => each !== encryptedCaObstacle || !hasPassphrase,
  );
  if (obstacles.length > 0) return obstacles;
  const isKept = hasPassphrase || ((await hasTimer(plan, dir)) && (await timerHasIdentity(plan)));
  await (isKept ? startTimer(plan) : installTimer({ plan, dir, passphraseFile: undefined }));
  const run = await runTimerNow(plan, place);
  if (run.kind === 'not run') return [notRunFinding(plan, run.reason)];
  if (run.kind === 'running')
    return [
      {
        what: `the first run of ${timerUnitName(plan)} has not finished`,
        hint: `check ${command('upkeep --status')} later`,
      },
    ];
  if (run.errors.length === 0) return [];
  return [
    { what: `the first run of ${timerUnitName(plan)} failed`, hint: `fix what ${command('upkeep --status')} reports` },
  ];
}

const lacksPassphrase = async (plan: Plan, dir: string): Promise<boolean> =>
  (await isCaEncrypted(dir)) && !(await timerHasPassphrase(plan));

/** Returns why the installed timer does not run upkeep, now or after a logout or reboot. Undefined if it does. */
export async function findTimerProblem(plan: Plan, dirState: DirState): Promise<Finding | undefined> {
  const timer = timerUnitName(plan);
  if (!(await isTimerActive(plan))) return { what: `${timer} is not active` };
  if (!(await timerStartsAtBoot(plan))) return { what: `${timer} is not enabled, so it stops at the next reboot` };
  const run = await observeTimerRun(plan, dirState);
  if (run.kind === 'not run') return notRunFinding(plan, run.reason);
  return timerStopsAtLogout()
    ? { what: `${timer} runs only while you are logged in`, hint: lingerCommand() }
    : undefined;
}

/**
 * Returns why certificates are not renewed automatically, or undefined if they are. The finding's hint is the step to
 * take before `quorate upkeep --install`.
 */
export async function findRenewalGap(plan: Plan, place: Place): Promise<Finding | undefined> {
  const { dir, dirState } = place;
  const { hosts: lastUpload } = await readUpkeepResults(dirState);
  // Without a timer, cron or another administrator may still run upkeep. If that stops, upkeep is reported as late.
  if (!(await hasTimer(plan, dir)))
    return lastUpload === undefined || lastUpload.manualOnly ? { what: 'renewal is not scheduled' } : undefined;
  if (await lacksPassphrase(plan, dir))
    return { ...encryptedCaObstacle, what: 'the timer lacks the passphrase of the CA key' };
  if ((plan.admins?.length ?? 0) > 1 && !(await timerHasIdentity(plan)))
    return {
      what: 'the timer stops when another administrator changes the cluster',
      hint: 'give the command your age key, as --identity FILE',
    };
  const problem = await findTimerProblem(plan, dirState);
  if (problem !== undefined) return problem;
  return lastUpload?.errors.length === 0 ? undefined : (await checkUnattendedLogin(plan, place))[0];
}

/** Lists what keeps the installed timer from renewing certificates on the hosts of these members. */
export const findTimerObstacles = async (
  plan: Plan,
  names: readonly string[],
  place: Place,
): Promise<readonly Finding[]> =>
  (await hasTimer(plan, place.dir))
    ? checkUnattendedLogin({ ...plan, members: plan.members.filter(({ name }) => names.includes(name)) }, place)
    : [];

/**
 * Returns the day on which the first certificate that upkeep would renew expires. It reads the certificates, because
 * some are valid for less than `pki.certDays`.
 */
export async function firstExpiryDay(plan: Plan, dirState: DirState): Promise<string | undefined> {
  const held = (await readManagedCertificates(plan, dirState, new Date())).filter(
    ({ standing }) => standing !== 'revoked',
  );
  const portal = portalArtifacts(plan).find(({ kind }) => kind === 'client-authority');
  const portalCa = portal && (await readCertificate(join(dirState.dir, portal.path)).catch(() => undefined));
  return [portalCa, ...held.map(({ certificate }) => certificate)]
    .flatMap((each) => each?.notAfter.toISOString().slice(0, 10) ?? [])
    .sort()[0];
}

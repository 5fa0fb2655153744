// DIR/run/NAME.started records digests of the settings and the CA that a member started with. They show whether it
// needs a restart.

import { hash } from 'node:crypto';
import { join } from 'node:path';
import { privateMode, readTextIfPresent, replaceFile } from '#pki';
import type { Variables } from '#templates';
import { runFolder } from '../../../dir/layout.ts';
import type { Member, Plan } from '../../../plan/plan.ts';
import { engineFor } from '../../engine/engines.ts';
import type { ChangeScope } from '../driver.ts';
import { readWrittenMember } from '../written.ts';
import { etcdPathVariable, localSettings } from './launch.ts';

const recordPath = (dir: string, name: string): string => join(dir, runFolder, `${name}.started`);

/** Variables that matter only for a single start. */
const isForOneStart = (name: string): boolean => /^ETCD_(INITIAL_CLUSTER(_STATE)?|FORCE_NEW_CLUSTER)$/.test(name);

/** The variables of the plan that apply to every start. */
export const lastingSettings = (variables: Variables): [string, string][] =>
  Object.entries(variables).filter(
    ([name]) => name === etcdPathVariable || (name.startsWith('ETCD_') && !isForOneStart(name)),
  );

async function digestsOf(variables: Variables): Promise<readonly [settings: string, ca: string]> {
  const settings = lastingSettings(variables);
  const ca = await readTextIfPresent(variables.ETCD_TRUSTED_CA_FILE ?? '').catch(() => undefined);
  return [hash('sha256', JSON.stringify(settings.sort())), hash('sha256', ca ?? '')];
}

/** Stands for the process that is about to start, so that a command that is killed before it has the pid loses nothing. */
export const nextProcess = 0;

export const recordStart = async (dir: string, name: string, pid: number, variables: Variables): Promise<void> =>
  replaceFile(recordPath(dir, name), `${[pid, ...(await digestsOf(variables))].join(' ')}\n`, privateMode);

/** Whether the member was last started with exactly these settings. */
export async function wasStartedWith(dir: string, name: string, variables: Variables): Promise<boolean> {
  const [, recorded] = (await readTextIfPresent(recordPath(dir, name)))?.trim().split(' ') ?? [];
  const [digest] = await digestsOf(variables);
  return digest === recorded;
}

/** The settings in the member's file, if it was last started with exactly those. */
export async function readStartedSettings(dir: string, name: string): Promise<Variables | undefined> {
  const written = Object.fromEntries((await readWrittenMember(dir, name))?.variables ?? []);
  return (await wasStartedWith(dir, name, written)) ? written : undefined;
}

/** Returns the scopes of the changes that a running member will not load until it restarts. */
export async function unloadedChangeScopes(
  plan: Plan,
  member: Member,
  dir: string,
  pid: number,
  variables: Variables = localSettings(plan, member, dir),
): Promise<readonly ChangeScope[]> {
  const [recordedPid, ...recorded] = (await readTextIfPresent(recordPath(dir, member.name)))?.trim().split(' ') ?? [];
  // Without a record of this process, nothing shows what it has loaded.
  if (recordedPid !== String(pid) && recordedPid !== String(nextProcess)) return ['settings'];
  const [settings, ca] = await digestsOf(variables);
  const scopes: ChangeScope[] = recorded[0] === settings ? [] : ['settings'];
  // An interrupted start may have left no pid file. Any command may restart a member for this scope, which writes one.
  const isInterrupted = recordedPid === String(nextProcess);
  return !isInterrupted && (recorded[1] === ca || engineFor(plan).reloadsCa) ? scopes : [...scopes, 'certificates'];
}

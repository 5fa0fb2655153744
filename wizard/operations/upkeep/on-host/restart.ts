// Restarts the host's own member of etcd, to close the watches of users whose access has ended.

import { execFile } from 'node:child_process';
import { basename } from 'node:path';
import { promisify } from 'node:util';
import { readTextIfPresent } from '#pki';
import { deployLockPath } from '../../../members/runtime/host-upkeep.ts';
import { serviceName } from '../../../plan/plan.ts';
import { WizardError } from '../../../util/errors/errors.ts';
import type { HostInstallation } from './installation.ts';

/** The file in which `require_restart` of templates/host/common.sh lists the scopes of uploaded changes. */
const pendingScopesPath = (prefix: string): string => `/run/${prefix}-deploy/restart`;

/** @throws {@link WizardError} `plan-differs` if the member would load a change that no deploy has tried yet. */
export async function restartOwnMember({ folder, member, engine }: HostInstallation): Promise<void> {
  const prefix = basename(folder);
  const scopes = ((await readTextIfPresent(pendingScopesPath(prefix))) ?? '').split('\n');
  if (scopes.some((scope) => scope !== '' && scope !== 'certificates'))
    throw new WizardError('plan-differs', `${member} was not restarted, because a deploy to this host is unfinished`, {
      hint: 'on the machine with DIR: quorate deploy',
    });
  const unit = serviceName({ engine, instance: /^quorate-(.+)/.exec(prefix)?.[1] });
  await promisify(execFile)('flock', [deployLockPath(prefix), 'systemctl', 'try-restart', `${unit}.service`]);
}

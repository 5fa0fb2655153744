// Finds changes on the hosts that Quorate did not make. Pure.

import { type FileChange, type HostObstacle, type MemberFacts, missingFile } from '../../../members/runtime/driver.ts';
import type { Change } from '../../edits/change.ts';
import { automaticChange, manualChange } from '../../edits/change.ts';

export interface WorkByHand {
  readonly changes: readonly Change[];
  /** The files that need an upload for another reason than a change by hand. */
  readonly otherFiles: readonly { readonly member: string; readonly path: string }[];
}

/**
 * Describes how a file under /etc was changed by hand. Returns undefined if nothing suggests that it was.
 * @param isOutdated - Whether DIR has changed since the last upload, which explains a missing or different file.
 */
function describeFile({ path, defect }: FileChange, isOutdated: boolean): string | undefined {
  if (!path.startsWith('/etc/')) return undefined;
  if (isOutdated) return defect === missingFile ? undefined : defect;
  return defect ?? 'differs from DIR';
}

function obstacleChange({ kind, unit, subject }: HostObstacle, member: string): Change {
  const restart = `systemctl daemon-reload && systemctl restart ${unit}`;
  switch (kind) {
    case 'override':
      return manualChange(
        'files',
        `${subject} on ${member}`,
        "overrides the plan's command or settings",
        `move its settings to the plan (instead of ExecStart=, deploy that program), and delete those lines; then on that host: ${restart}`,
      );
    case 'untried':
      return manualChange(
        'files',
        `${subject} on ${member}`,
        `is newer than the last start of ${unit}, which may fail at boot`,
        `to try it, on one host at a time: ${restart}`,
      );
    case 'disabled':
      return manualChange('files', `${subject} on ${member}`, 'is not enabled', `there: systemctl enable ${subject}`);
  }
}

/**
 * Lists the files and units that were changed by hand on the members' hosts.
 * @param outdated - The members whose files in DIR have changed since the last upload.
 */
export function findWorkByHand(facts: readonly MemberFacts[], outdated: readonly string[]): WorkByHand {
  const changes: Change[] = [];
  const otherFiles: WorkByHand['otherFiles'][number][] = [];
  for (const { member, host } of facts) {
    if (host === undefined) continue;
    const { name } = member;
    for (const file of host.changes.filter(({ effect }) => effect !== 'optional')) {
      const what = host.isInstalled ? describeFile(file, outdated.includes(name)) : undefined;
      if (what === undefined) otherFiles.push({ member: name, path: file.path });
      else changes.push(automaticChange('member', 'change', `${file.path} on ${name}`, `${what}; is installed again`));
    }
    changes.push(...(host.obstacles ?? []).map((obstacle) => obstacleChange(obstacle, name)));
  }
  return { changes, otherFiles };
}

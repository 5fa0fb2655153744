import { errorFinding, unusedFieldFinding } from '../util/errors/finding.ts';
import { command } from '../util/errors/hints.ts';
import type { PlanCheck } from './parts.ts';

const onHosts: PlanCheck = ({ upkeep, run }) =>
  upkeep?.onHosts === true && run !== undefined && run !== 'systemd'
    ? [errorFinding(['upkeep', 'onHosts'], 'needs run: systemd', `remove it, and run ${command('upkeep --install')}`)]
    : [];

const encryption: PlanCheck = ({ upkeep, hasAdmins }) => {
  const path = ['upkeep', 'backups', 'encrypt'];
  if (upkeep?.backups?.encrypt !== true) return [];
  if (!hasAdmins)
    return [
      errorFinding(
        path,
        'needs age public keys to encrypt the backups with',
        'add admins: [{ name: NAME, key: age1… }]',
      ),
    ];
  return upkeep.backups.command === undefined ? [unusedFieldFinding(path, 'without upkeep.backups.command')] : [];
};

export const upkeepChecks: readonly PlanCheck[] = [onHosts, encryption];

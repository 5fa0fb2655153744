import { doubtful, refused } from '../finding.js';
import type { Check } from './parts.js';

const onHosts: Check = ({ upkeep, run }) =>
  upkeep?.onHosts === true && run !== undefined && run !== 'systemd'
    ? [refused(['upkeep', 'onHosts'], 'needs run: systemd', 'remove it, and run quorate upkeep --install')]
    : [];

const encryption: Check = ({ upkeep, hasAdmins }) => {
  const path = ['upkeep', 'backups', 'encrypt'];
  if (upkeep?.backups?.encrypt !== true) return [];
  if (!hasAdmins) return [refused(path, 'needs the keys to encrypt to', 'add admins: [{ name: NAME, key: age1… }]')];
  return upkeep.backups.command === undefined ? [doubtful(path, 'has no effect without upkeep.backups.command')] : [];
};

export const upkeepChecks: readonly Check[] = [onHosts, encryption];

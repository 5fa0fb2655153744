import { usageError } from '../../util/errors/usage.ts';
import type { ConnectionOptions } from './command.ts';

/**
 * Refuses credentials without endpoints. The command would ignore them, and act on DIR's cluster as root.
 * @throws {@link WizardError} `usage`
 */
export function refuseUnusedCredentials(given: ConnectionOptions): void {
  const option = (['cacert', 'cert', 'key', 'user'] as const).find((name) => given[name] !== undefined);
  if (option === undefined || given.endpoints !== undefined) return;
  const hint = "add --endpoints https://HOST:PORT, or omit the option to connect with the cluster's own files";
  throw usageError(`--${option} is a setting of the connection, and needs --endpoints`, hint);
}

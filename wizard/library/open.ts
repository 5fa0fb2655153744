import * as z from 'zod';
import { usageError } from '../util/errors/usage.ts';
import { CallChecker, objectWith, optional, textArgument } from './call-checker.ts';
import type {
  AddUserOptions,
  Cluster,
  GrantOptions,
  OpenClusterOptions,
  OperationOptions,
  PrefixOptions,
  RevokeOptions,
} from './types.ts';

const checker = new CallChecker(usageError);

const openOptions = objectWith<OpenClusterOptions>({
  dir: z.string(),
  plan: optional,
  caPassphrase: optional,
  onWarning: optional,
  signal: optional,
});
const operationOptions = objectWith<OperationOptions>({ signal: optional }).optional();
const restart = z.boolean().optional();
const revokeOptions = objectWith<RevokeOptions>({ restart, signal: optional }).optional();
const texts = z.array(z.string()).optional();
const prefixFields = { read: texts, write: texts, readwrite: texts, signal: optional };
const grantFields = { ...prefixFields, until: z.string().optional() };
const userOptions = objectWith<AddUserOptions>({
  roles: texts,
  application: z.string().optional(),
  beforeAuth: z.boolean().optional(),
  ...grantFields,
});

async function open(options: OpenClusterOptions): Promise<Cluster> {
  // Programs that only issue certificates or connect do not load the operations.
  const cluster = await (await import('./cluster.ts')).createCluster(options);
  checker.methods(cluster, {
    changes: [operationOptions],
    apply: [revokeOptions],
    addUser: [textArgument('name'), userOptions],
    grant: [textArgument('name'), objectWith<GrantOptions>(grantFields)],
    revoke: [textArgument('name'), objectWith<PrefixOptions & RevokeOptions>({ ...prefixFields, restart })],
    removeUser: [textArgument('name'), revokeOptions],
    status: [operationOptions],
  });
  return cluster;
}

/**
 * Opens the cluster in a folder. Nothing is started or changed, apart from the plan file, until `apply` is called.
 * @throws {@link WizardError} `usage`, `plan-missing`, `plan-refused`
 */
export const openCluster = checker.async('openCluster', [openOptions], open);

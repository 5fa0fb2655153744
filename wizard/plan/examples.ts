// Common edits, which a new plan shows as comments. Each works without the others.

import { type Plan, rootUserAndRole } from './plan.js';
import { toFlowYaml } from './yaml-cuts.js';

interface ExampleEdit {
  /** The section at whose end it is shown. */
  readonly path: readonly string[];
  readonly lines: readonly string[];
}

const settings: ExampleEdit = {
  path: ['cluster'],
  lines: ["settings: # etcd's flags, for either engine", '  quota-backend-bytes: 8589934592 # 8 GiB'],
};

const addresses: ExampleEdit = {
  path: ['members'],
  lines: ["For more names in a member's certificates (SANs), add within its braces: addresses: [store.example.com]"],
};

const role: ExampleEdit = {
  path: ['access', 'roles'],
  lines: ['- { name: example-role, permissions: [{ access: read, prefix: /example/ }] }'],
};

function user({ access }: Plan): ExampleEdit {
  const roles = access.roles.map(({ name }) => name).filter((name) => name !== rootUserAndRole);
  return { path: ['access', 'users'], lines: [`- ${toFlowYaml({ name: 'example-user', roles: roles.slice(0, 1) })}`] };
}

export const exampleEdits = (plan: Plan): readonly ExampleEdit[] => [
  ...(plan.cluster.settings === undefined ? [settings] : []),
  addresses,
  role,
  user(plan),
];

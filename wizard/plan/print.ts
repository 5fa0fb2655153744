import { Document, isCollection, isMap, isScalar, type Node, Scalar, visit } from 'yaml';
import { classicalKeyTypes, invisibleCharacters } from '#pki';
import type { Member, User } from './plan.ts';
import { type Plan, rootUserAndRole } from './plan.ts';
import { defaultPki, runModes } from './values.ts';
import { toFlowYaml } from './yaml-cuts.ts';

// Prints a plan as YAML, with short entries in one line and possible values as comments.

const comments: readonly (readonly [path: readonly string[], comment: string])[] = [
  [['cluster', 'name'], 'also the initial cluster token'],
  [['cluster', 'engine'], 'included | etcd'],
  [['cluster', 'run'], runModes.join(' | ')],
  [['cluster', 'filesOnly'], 'you install the files on the hosts, as members/README.md describes'],
  [['upkeep', 'onHosts'], 'timers on the hosts back up, compact and defragment the store'],
  [['pki', 'keyType'], classicalKeyTypes.join(' | ')],
  [['pki', 'longLived'], 'certificates of members, and of users with this field, last as long as the CA'],
  [
    ['access', 'users'],
    'users sign in with their certificates; password: true also allows a password, which is not stored here',
  ],
];

const memberValue = ({ addresses, ...member }: Member): object =>
  addresses.length === 0 ? member : { ...member, addresses };

const userValue = ({ password, ...user }: User): object => (password ? { ...user, password } : user);

const pkiValue = ({ authority, profiles, ...pki }: Plan['pki']): object => ({
  ...(authority === defaultPki.authority ? {} : { authority }),
  ...pki,
  ...(profiles.length === 0 ? {} : { profiles }),
});

const flow = (node: unknown): void => {
  if (isMap(node)) node.flow = true;
};

// Common edits, which a new plan shows as comments. Each works without the others.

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

const exampleEdits = (plan: Plan): readonly ExampleEdit[] => [
  ...(plan.cluster.settings === undefined ? [settings] : []),
  addresses,
  role,
  user(plan),
];

function comment(document: Document, path: readonly string[], text: string): void {
  const node = document.getIn(path, true) as Node | undefined;
  if (isScalar(node)) node.comment = ` ${text}`;
  else if (node !== undefined) node.commentBefore = ` ${text}`;
}

function planDocument(plan: Plan): Document {
  const { version, revision, cluster, members, pki, access, upkeep, admins, portal, controlPlane } = plan;
  const document = new Document({
    version,
    ...(revision === undefined ? {} : { revision }),
    cluster,
    members: members.map(memberValue),
    pki: pkiValue({ ...defaultPki, ...pki }),
    access: { roles: access.roles, users: access.users.map(userValue) },
    ...(upkeep === undefined ? {} : { upkeep }),
    ...(admins === undefined ? {} : { admins }),
    ...(portal === undefined ? {} : { portal }),
    ...(controlPlane === undefined ? {} : { controlPlane }),
  });
  const lists = [
    ['members'],
    ['access', 'users'],
    ...access.roles.map((_, index) => ['access', 'roles', index, 'permissions']),
  ];
  for (const list of lists) for (const item of (document.getIn(list) as { items: unknown[] }).items) flow(item);
  for (const [path, text] of comments) comment(document, path, text);
  return document;
}

/** Prints the plan as YAML. Parsing the result returns the same plan. */
export const printPlan = (plan: Plan): string => stringifyYaml(planDocument(plan));

/** Like `printPlan`, with common edits as comments. */
export function printNewPlan(plan: Plan): string {
  const document = planDocument(plan);
  for (const { path, lines } of exampleEdits(plan)) {
    const node = document.getIn(path, true);
    // An empty list is printed as [], which no entry can follow.
    if (isCollection(node) && node.items.length > 0) node.comment = lines.map((line) => ` ${line}`).join('\n');
  }
  return `# Edits take effect with quorate apply. quorate plan lists them first.\n${stringifyYaml(document)}`;
}

/** Escapes invisible characters, because users read the text at a terminal before they confirm it. */
export function stringifyYaml(document: Document): string {
  visit(document, { Scalar: (_, node) => quoteUnseen(node) });
  return document
    .toString({ lineWidth: 0 })
    .replace(invisibleCharacters, (found) => (found === '\n' ? found : yamlEscape(found)));
}

/** Puts text with invisible characters into double quotes, the only kind in which YAML has escapes. */
function quoteUnseen(node: Scalar): void {
  if (typeof node.value === 'string' && node.value.search(invisibleCharacters) >= 0) node.type = Scalar.QUOTE_DOUBLE;
}

function yamlEscape(character: string): string {
  const code = (character.codePointAt(0) ?? 0).toString(16);
  return code.length > 4 ? `\\U${code.padStart(8, '0')}` : `\\u${code.padStart(4, '0')}`;
}

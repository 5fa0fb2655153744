// The summary of a new cluster, and the question that confirms it.

import { join } from 'node:path';
import { type Certificate, dayMs, readCertificates } from '#pki';
import { pkiFolder } from '../../dir/layout.ts';
import { type FieldEdit, formatFieldEdit } from '../../plan/field-edits.ts';
import { localEtcdPath, type Plan, plannedEtcdPath, portalUrl } from '../../plan/plan.ts';
import { defaultPki } from '../../plan/values.ts';
import { escapeInvisible, pluralize } from '../../util/format.ts';
import type { Context } from '../cli/command.ts';
import type { Fact } from '../cli/layout.ts';
import { runsLocally } from '../cli/prompts/offers.ts';
import { type ChoiceRow, createChoiceQuestion, type Question } from '../cli/prompts/question.ts';
import { summarizePlan } from './questions/summary.ts';
import type { Setup } from './setup.ts';

/** The choice that switches to the other engine, whose name is its value. */
const otherEngineChoice = ({ cluster }: Plan): ChoiceRow =>
  cluster.engine === 'included'
    ? ['etcd', 'Use etcd instead', 'the members then run etcd itself, and not the included store']
    : ['included', 'Use the included store instead', "Quorate's own etcd-compatible server; nothing else to install"];

export function reviewQuestion({ plan, starts, installers }: Setup): Question {
  const [verb, how] = runsLocally(plan) ? ['Start', 'starts the members'] : ['Install', 'installs the members as root'];
  const later = runsLocally(plan) ? 'Only write the files' : 'Install later';
  const files = [
    'files',
    starts ? later : 'Write the files',
    `the plan, certificates${installers === undefined ? ' and settings' : ', settings and installers'}; nothing is started`,
  ] as const;
  return createChoiceQuestion('review', starts ? `${verb} it now?` : 'Write it now?', [
    starts ? ['start', verb, `writes the files, and ${how}`] : files,
    ['users', 'Add users and roles', 'each user gets a client kit; you can also add or invite users later'],
    // Other setups have asked for the engine.
    ...(runsLocally(plan) ? [otherEngineChoice(plan)] : []),
    ['change', 'Change something', 'such as the name, engine, addresses, settings or CA; or delete a user'],
    ...(starts ? [files] : []),
    ['quit', 'Quit', 'nothing is written'],
  ]);
}

/** A CA that the setup uses instead of creating one. */
interface ExistingCa {
  readonly certificates: readonly [Certificate, ...Certificate[]];
  readonly origin: string;
}

async function findExistingCa({ ca }: Setup, dir: string): Promise<ExistingCa | undefined> {
  if (ca !== undefined) return { certificates: ca.certificates, origin: 'imported with its key' };
  const [first, ...others] = await readCertificates(join(dir, pkiFolder, 'ca.crt')).catch(() => []);
  return first && { certificates: [first, ...others], origin: 'already in the folder' };
}

function describeCa({ encryptsCa }: Setup, ca: ExistingCa | undefined): string {
  if (ca !== undefined) return `CA ${escapeInvisible(ca.certificates[0].commonName)}, ${ca.origin}`;
  return `new CA, ${encryptsCa ? 'with a' : 'no'} passphrase`;
}

function describeValidity({ pki }: Plan, ca: ExistingCa | undefined, now: Date): string {
  const { longLived, caDays, certDays } = pki;
  const period = certDays === defaultPki.certDays ? '1 year' : pluralize(certDays, 'day');
  const end = Math.min(+now + caDays * dayMs, ...(ca?.certificates.map(({ notAfter }) => +notAfter) ?? []));
  const day = new Date(end).toISOString().slice(0, 10);
  // No certificate outlasts its CA.
  if (end < +now + (certDays - 1) * dayMs) return `valid until ${day}, when the CA expires`;
  return longLived ? `members and applications: until ${day}; people: ${period}` : `valid for ${period}`;
}

export const describePlatform = (architecture: string | undefined): string =>
  architecture === undefined ? '' : `, for Linux on ${architecture}`;

const describeNode = (source: string): string =>
  source === process.execPath ? "this machine's Node.js" : `Node.js ${source}`;

/** Lists the sources of the servers' programs that the user has chosen. */
function programFacts({ plan, release, installers, architecture }: Setup): readonly Fact[] {
  const { etcd, node, program } = installers ?? release;
  const path = plannedEtcdPath(plan);
  const source = etcd ?? localEtcdPath(plan);
  const sources = [path && `the servers' own ${path}`, source && `etcd ${source}`, node && describeNode(node), program];
  const line = escapeInvisible(sources.filter(Boolean).join('; '));
  if (installers === undefined) return line === '' ? [] : [['Programs', line]];
  const scripts = `a script that installs each server${describePlatform(architecture)}`;
  return [['Installers', scripts, ...(line === '' ? [] : [`with ${line}`])]];
}

/** The most plan edits that the summary lists. More would scroll it off the screen. */
const maxEditsShown = 5;

function editFacts(edits: readonly FieldEdit[]): readonly Fact[] {
  const lines = [...new Set(edits.map((edit) => escapeInvisible(formatFieldEdit(edit))))];
  const more = lines.length > maxEditsShown ? [`and ${lines.length - maxEditsShown} more`] : [];
  return lines.length === 0 ? [] : [['Changed', ...lines.slice(0, maxEditsShown), ...more]];
}

export async function summarizeSetup(
  { dir, now }: Context,
  setup: Setup,
  edits: readonly FieldEdit[],
): Promise<readonly Fact[]> {
  const { plan } = setup;
  const ca = await findExistingCa(setup, dir);
  const portal: readonly Fact[] = plan.portal === undefined ? [] : [['Portal', portalUrl(plan.portal)]];
  return [
    ...summarizePlan(plan),
    ...portal,
    ...programFacts(setup),
    ['Certificates', describeCa(setup, ca), describeValidity(plan, ca, now())],
    ...editFacts(edits),
    ['Folder', dir],
  ];
}

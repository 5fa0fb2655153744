import { join } from 'node:path';
import { privateMode, readTextIfPresent, replaceFile } from '#pki';
import { type ApplicationConnection, withSettingsPassword } from '#templates';
import { readDeclaredAccess } from '../../access/ever-declared.ts';
import { isAdopted } from '../../dir/adoption.ts';
import type { DirState } from '../../dir/dir-state.ts';
import { kitFiles } from '../../dir/layout.ts';
import { readPassword } from '../../dir/passwords.ts';
import { type ApplicationUser, applications } from '../../plan/applications.ts';
import { keyLayouts, mayIncludeScope, unknownPrefixError } from '../application-prefix.ts';
import { parseApplicationSettings, prefixIn, renderApplicationSettings } from '../application-settings.ts';
import { type ArtifactKind, artifactPhases } from '../artifact.ts';

/** An application's settings. They may contain its password, so no difference is shown. */
export interface SettingsArtifact {
  readonly kind: 'settings';
  readonly path: string;
  readonly title: string;
  readonly user: ApplicationUser;
  /** Its prefix is a proposal, for a user who has none in the plan or in existing settings. */
  readonly connection: ApplicationConnection;
}

export async function withKitPassword(dir: string, { user }: SettingsArtifact, text: string): Promise<string> {
  const password = await readPassword(join(dir, kitFiles(user.name).password));
  return password === undefined ? text : withSettingsPassword(text, password);
}

/**
 * Returns the settings without the password. Existing settings keep their prefix unless the plan names another one,
 * because the application's data is there.
 */
export function settingsText({ user, connection }: SettingsArtifact, existing = ''): string {
  const { application } = user;
  return renderApplicationSettings(application, {
    ...connection,
    prefix: user.prefix ?? prefixIn(application, existing) ?? connection.prefix,
    fallthrough: parseApplicationSettings(application, existing)?.fallthrough,
  });
}

export interface Comparison {
  readonly found: string | undefined;
  readonly wanted: string;
}

async function compareWithKit(dir: string, artifact: SettingsArtifact): Promise<Comparison> {
  const found = await readTextIfPresent(join(dir, artifact.path));
  return { found, wanted: await withKitPassword(dir, artifact, settingsText(artifact, found)) };
}

/** Undefined if the prefix stays. */
function describePrefixChange({ user }: SettingsArtifact, { found, wanted }: Comparison): string | undefined {
  const { name, application } = user;
  const [before, after] = [prefixIn(application, found), prefixIn(application, wanted)];
  if (before === after) return undefined;
  const { title } = applications[application];
  const setting = keyLayouts[application]?.setting;
  if (before === undefined)
    return `the kit sets ${title}'s ${setting} to ${after}; changing the permissions of ${name} won't change that`;
  return `the ${title} ${setting} of ${name} changes from ${before} to ${after}, and its keys don't move: stop ${title} everywhere before you copy the settings`;
}

async function requireKnownPrefix(dirState: DirState, { path, user, connection }: SettingsArtifact): Promise<void> {
  const layout = keyLayouts[user.application];
  if (layout === undefined || user.prefix !== undefined || !mayIncludeScope(layout, connection.prefix ?? '')) return;
  if (prefixIn(user.application, await readTextIfPresent(join(dirState.dir, path))) !== undefined) return;
  const mayBeRunning = (await isAdopted(dirState)) || (await readDeclaredAccess(dirState)).users.has(user.name);
  if (mayBeRunning) throw unknownPrefixError(user, layout);
}

export const settingsKind: ArtifactKind<SettingsArtifact, Comparison> = {
  phase: artifactPhases.files,
  called: 'file',
  title: ({ title }) => title,
  modes: ({ path }) => [{ path, mode: privateMode }],
  observe: async (dir, artifact) => {
    const comparison = await compareWithKit(dir, artifact);
    return comparison.found === undefined ? undefined : comparison;
  },
  compare: (artifact, comparison) => {
    if (comparison.found === comparison.wanted) return undefined;
    return {
      action: 'replace',
      because: describePrefixChange(artifact, comparison) ?? 'content differs from the plan',
    };
  },
  checkInput: requireKnownPrefix,
  make: async ({ dir }, artifact) => {
    const comparison = await compareWithKit(dir, artifact);
    await replaceFile(join(dir, artifact.path), comparison.wanted, privateMode);
    const outdated = comparison.found && `the ${artifact.title} have changed: replace the copies of ${artifact.path}`;
    return [describePrefixChange(artifact, comparison), outdated].flatMap((note) => note || []);
  },
};

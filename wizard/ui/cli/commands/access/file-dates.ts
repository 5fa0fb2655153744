// `access apply --file` writes no kit and no history, so only what reads the store's own dates can enforce its dates.

import { readClientFiles } from '#pki';
import { endsGrants, requireEnforcer } from '../../../../access/probes/end-dates.ts';
import type { Workspace } from '../../../../members/workspace.ts';
import { enforcerOf } from '../../../../plan/enforcer.ts';
import { mapConcurrent } from '../../../../util/concurrent.ts';
import { WizardError } from '../../../../util/errors/errors.ts';
import { command } from '../../../../util/errors/hints.ts';
import { resolveOptionalPath } from '../../catalogue/options.ts';
import type { ConnectionOptions, Context } from '../../command.ts';
import { parseEndpointsOption, withEndpointUrls } from '../store-connection.ts';

async function doEndpointsEndGrants({ signal }: Context, given: ConnectionOptions): Promise<boolean> {
  const [ca, certificate, key] = [given.cacert, given.cert, given.key].map(resolveOptionalPath);
  const tls = await readClientFiles({ ca, certificate, key });
  const found = await mapConcurrent(parseEndpointsOption(withEndpointUrls(given)), (url) =>
    endsGrants(url, tls, signal),
  );
  return found.includes(true) && !found.includes(false);
}

/**
 * @param workspace - Undefined with `--endpoints`.
 * @throws {@link WizardError} `answer-refused` if nothing would enforce the end dates of a file.
 */
export async function requireEnforcerOfFile(
  context: Context,
  given: ConnectionOptions,
  workspace: Workspace | undefined,
): Promise<void> {
  if (workspace === undefined) {
    if (await doEndpointsEndGrants(context, given)) return;
  } else if (!['portal', 'certificate'].includes(enforcerOf(workspace.plan))) return requireEnforcer(workspace);
  throw new WizardError(
    'answer-refused',
    "the file's end dates can't be enforced: this store does not end roles itself",
    {
      hint: `put these users into the cluster's plan, with the portal if they need it: ${command('portal')}`,
    },
  );
}

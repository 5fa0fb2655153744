// The hints and messages of `quorate adopt`.

import { type ClusterError, connectionFailuresOf } from '#cluster';
import { isSignedBy, issuersOf, parseCertificate, parseCertificates } from '#pki';
import { parseEndpoints } from '../../../certificates/verify/endpoints.ts';
import { serverCertificateRepairSteps } from '../../../certificates/verify/repair.ts';
import { tlsHandshake } from '../../../members/client/handshake.ts';
import { clientCaHint } from '../../../operations/adopt/client-ca.ts';
import { expiredCertificatesHint } from '../../../operations/adopt/hints.ts';
import type { Plan } from '../../../plan/plan.ts';
import { command, renderHint } from '../../../util/errors/hints.ts';
import { pluralize, quoteValue } from '../../../util/format.ts';
import type { Options } from '../catalogue/options.ts';
import type { Context } from '../command.ts';
import { passwordVariable } from '../given-secrets.ts';
import { parseEndpointsOption, type StoreHandle, withEndpointUrls } from './store-connection.ts';

/**
 * Fetches the server's current certificate, and returns it with the steps to reissue it. Undefined without `--cacert`.
 */
async function serverRepair({ signal }: Context, given: Options<'adopt'>) {
  const [endpoint] = parseEndpoints(parseEndpointsOption(withEndpointUrls(given)).join(','));
  if (endpoint === undefined || given.cacert === undefined) return undefined;
  const [leaf] = (await tlsHandshake({ endpoint, signal })).chain;
  const current = leaf && parseCertificate(leaf.toString(), "the server's certificate");
  const repair = { hosts: [endpoint.host], ca: given.cacert, caKey: given.caKey, current };
  const steps = renderHint(await serverCertificateRepairSteps(repair));
  return { steps, current };
}

/**
 * Returns the hint for a server certificate that does not match the endpoint. Tutorials often create one without any
 * names, which no address can match.
 */
async function serverNameHint(context: Context, given: Options<'adopt'>): Promise<string | undefined> {
  const repair = await serverRepair(context, given);
  if (repair === undefined) return undefined;
  const { steps, current } = repair;
  const names = current?.names.map(({ value }) => value) ?? [];
  return names.length === 0 ? `it has no names: ${steps}` : `use one of its names (${names.join(', ')}); or ${steps}`;
}

/**
 * Returns the hint for an expired server chain. It suggests reissuing only if the server's own certificate has expired,
 * because an expired CA causes the same failure and a new certificate would not fix that.
 */
async function expiredServerHint(
  context: Context,
  given: Options<'adopt'>,
  existing: Plan | undefined,
): Promise<string> {
  const byOtherTool = expiredCertificatesHint(existing);
  const repair = existing?.cluster.kubeadm === undefined ? await serverRepair(context, given) : undefined;
  const hasExpired = repair?.current !== undefined && repair.current.notAfter <= context.now();
  return hasExpired ? `${byOtherTool}; or ${repair.steps}` : byOtherTool;
}

/** Returns a hint for a failed connection that is specific to `adopt`, or undefined to keep the error's own hint. */
export async function connectionHint(
  context: Context,
  error: ClusterError,
  given: Options<'adopt'>,
  existing: Plan | undefined,
): Promise<string | undefined> {
  const failures = connectionFailuresOf(error);
  if (failures.includes('server-name-mismatch')) return serverNameHint(context, given);
  if (failures.includes('server-expired')) return expiredServerHint(context, given, existing);
  if (failures.includes('client-expired')) return expiredCertificatesHint(existing);
  if (failures.includes('server-untrusted') && given.cacert === undefined)
    return "add --cacert with the cluster's CA certificate";
  if (error.code === 'user-empty')
    return `this etcd signs users in by password: export ${passwordVariable} with root's, and add --user root`;
  if ((failures.includes('client-rejected') || failures.includes('closed')) && given.caKey !== undefined)
    return `check that this is the client port, not the peer port; a member with --client-cert-allowed-hostname rejects Quorate's certificates until that flag is removed; if its clients have a CA of their own, use --cert and --key of one instead of --ca-key; then ${clientCaHint()}`;
  return undefined;
}

export function sayWritten({ terminal }: Context, { members, access }: Plan, leftOut: readonly string[]): void {
  const parts = [
    pluralize(members.length, 'member'),
    pluralize(access.roles.length, 'role'),
    pluralize(access.users.length, 'user'),
  ];
  terminal.done(`wrote a plan with ${parts.join(', ')}; nothing was changed on the cluster`);
  if (leftOut.length > 0)
    terminal.say(`kept in the cluster, but omitted from the plan, which can't express them: ${leftOut.join(', ')}`);
}

export function sayNext({ terminal }: Context, { cacert }: Options<'adopt'>, { tls }: StoreHandle): void {
  const authorities = tls.ca === undefined ? [] : parseCertificates(Buffer.from(tls.ca), '--cacert');
  const chain = tls.cert === undefined ? [] : parseCertificates(Buffer.from(tls.cert), '--cert');
  const hasClientCa = chain.length === 0 || chain.some((each) => authorities.some((ca) => isSignedBy(each, ca)));
  const file = hasClientCa && cacert !== undefined ? cacert : 'CA-CERTIFICATE';
  const lacksRoot = hasClientCa && authorities.every((ca) => issuersOf(ca, authorities) === undefined);
  const words = [file, 'CA-KEY', ...(lacksRoot ? ['--root', 'ROOT-CERTIFICATE'] : [])];
  const whose = hasClientCa ? 'its CA' : `its clients' CA, ${quoteValue(chain.at(-1)?.issuer)}`;
  terminal.say(`next, with the key of ${whose}: ${command('cert ca-import', ...words)} && ${command('apply')}`);
  terminal.say(`commands that issue no certificates work without the CA key: ${command('status')}`);
}

import { join } from 'node:path';
import type { BundlePaths } from '#pki';
import { applicationFiles } from '../artifacts/application-kit.ts';
import { kitFiles, memberFiles, memberFolder, upkeepFiles } from '../dir/layout.ts';
import { runtimeFor } from '../members/runtime/runtimes.ts';
import { isGatewayUser } from '../plan/applications.ts';
import { hasHostUpkeep, kitUsersOf, type Plan, rootUserAndRole } from '../plan/plan.ts';

/** A certificate that the plan asks for, with its files in DIR. */
interface Planned extends BundlePaths {
  /** A user, `USER/gateway`, `MEMBER/server`, `MEMBER/peer` or `MEMBER/admin`. */
  readonly name: string;
  readonly use: 'server' | 'peer' | 'client';
  readonly commonName: string;
}

/** The certificates of members, then those of users. Reads none of them. */
export function plannedCertificates(plan: Plan, dir: string, users = kitUsersOf(plan)): readonly Planned[] {
  const ofMembers = (runtimeFor(plan).layout.hasMemberFiles ? plan.members : []).flatMap(({ name }) =>
    (['server', 'peer'] as const).map((use) => {
      const at = (file: keyof typeof memberFiles): string => join(dir, memberFolder(name), memberFiles[file]);
      const files = { certificate: at(`${use}Certificate`), key: at(`${use}Key`), ca: at('ca') };
      return { ...files, name: `${name}/${use}`, use, commonName: name };
    }),
  );
  const ofUsers = users.map(({ name, key: keyStorage }) => {
    const at = (file: 'certificate' | 'key' | 'ca'): string => join(dir, kitFiles(name)[file]);
    const files = {
      certificate: at('certificate'),
      key: keyStorage === 'elsewhere' ? undefined : at('key'),
      ca: at('ca'),
    };
    return { ...files, name, use: 'client', commonName: name } as const;
  });
  const ofHosts = (hasHostUpkeep(plan) ? plan.members : []).map(({ name }) => {
    const [certificate = '', key, ca = ''] = [upkeepFiles.certificate, upkeepFiles.key, memberFiles.ca].map((file) =>
      join(dir, memberFolder(name), file),
    );
    return { certificate, key, ca, name: `${name}/admin`, use: 'client', commonName: rootUserAndRole } as const;
  });
  const ofGateways = users.filter(isGatewayUser).map((user): Planned => {
    const { certificate, key, ca } = applicationFiles(user);
    const files = { certificate: join(dir, certificate), key: join(dir, key), ca: join(dir, ca) };
    return { ...files, name: `${user.name}/gateway`, use: 'client', commonName: '' };
  });
  return [...ofMembers, ...ofHosts, ...ofUsers, ...ofGateways];
}

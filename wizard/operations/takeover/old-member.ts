// Reads how an adopted member runs: its process, its unit, and the files that they name.

import { parse } from 'yaml';
import type { Certificate, RevocationEntry } from '#pki';
import { parseCertificates, parseRevocations } from '#pki';
import type { Host } from '../../members/runtime/hosts/host.ts';
import { readFactLines } from '../../members/runtime/ssh/fact-lines.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { escapeInvisible } from '../../util/format.ts';
import type { OldSetting } from './old-settings.ts';
import { fromArguments, fromConfiguration, fromEnvironment, fromUnit, valueOfFlag } from './old-settings.ts';

export interface OldMember {
  readonly settings: readonly OldSetting[];
  /** The entries of the member's revocation lists, by serial number. */
  readonly revocations: ReadonlyMap<string, RevocationEntry>;
  /** The CAs in the member's --trusted-ca-file, or undefined if it has no such file. */
  readonly trusted: readonly Certificate[] | undefined;
  readonly server: Certificate | undefined;
  readonly peer: Certificate | undefined;
}

async function readOrRefuse<Value>({ member }: Host, what: string, read: () => Promise<Value>): Promise<Value> {
  try {
    return await read();
  } catch (cause) {
    // Exit code 255 means that ssh itself failed.
    const isOfConnection = cause instanceof WizardError && (cause.code === 'cancelled' || cause.details.code === 255);
    if (!(cause instanceof Error) || cause.name === 'AbortError' || isOfConnection) throw cause;
    const [reason] = cause.message.replace(`${member.name}: `, '').split('\n');
    const message = escapeInvisible(`${member.name}: ${what} can't be read, so nothing was changed: ${reason}`);
    const hint = 'restore that file on its host, then run the same command again';
    throw new WizardError('host-unfit', message, { cause, hint });
  }
}

const splitAtNul = (base64 = ''): string[] => Buffer.from(base64, 'base64').toString().split('\0').slice(0, -1);

/** Reads an adopted member's settings, certificates and revocation lists from its host. */
export async function readOldMember(host: Host): Promise<OldMember> {
  const readFile = <Value>(title: string, path: string, decode: (bytes: Buffer, path: string) => Value) =>
    readOrRefuse(host, `${title} ${path}`, async () =>
      decode(Buffer.from(await host.run('foreign_file', [path]), 'base64'), path),
    );
  const unit = await readOrRefuse(host, 'the unit etcd.service', () => host.run('foreign_unit'));
  const { one } = readFactLines(await host.run('foreign_process'));
  const given = [
    ...fromArguments(splitAtNul(one('arguments')).slice(1)),
    ...fromEnvironment(splitAtNul(one('environment')), unit),
  ];
  const configFile = valueOfFlag(given, 'config-file');
  // With a configuration file, etcd ignores its flags and variables.
  const settings =
    configFile === undefined
      ? given
      : [
          ...given.filter(({ flag }) => flag === undefined),
          ...(await readFile('the configuration file', configFile, (bytes) =>
            fromConfiguration(parse(bytes.toString(), { version: '1.1', uniqueKeys: false })),
          )),
        ];
  const readNamed = async <Value>(flag: string, decode: (bytes: Buffer, path: string) => Value) => {
    const path = valueOfFlag(settings, flag);
    return path === undefined ? undefined : readFile(`--${flag}`, path, decode);
  };
  return {
    settings: [...settings, ...fromUnit(unit)],
    revocations: new Map([
      ...((await readNamed('client-crl-file', parseRevocations)) ?? []),
      ...((await readNamed('peer-crl-file', parseRevocations)) ?? []),
    ]),
    trusted: await readNamed('trusted-ca-file', parseCertificates),
    server: (await readNamed('cert-file', parseCertificates))?.[0],
    peer: (await readNamed('peer-cert-file', parseCertificates))?.[0],
  };
}

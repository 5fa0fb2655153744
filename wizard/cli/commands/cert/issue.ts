import { join } from 'node:path';
import { profileName } from '#pki';
import { issueOne } from '../../../certificates/issue-one.js';
import { parseSingleRequest } from '../../../certificates/single-request.js';
import { openAuthorityOf } from '../../../workspace/authority.js';
import { issuedFolder } from '../../../workspace/layout.js';
import { forOwner } from '../../../workspace/ownership.js';
import type { Context, Operands } from '../command.js';
import { type Options, pathOf } from '../options.js';
import { readPlan } from '../plan-file.js';

/** `quorate cert issue` */
export async function issue(context: Context, given: Options, [wanted]: Operands): Promise<void> {
  const { terminal, dir, now } = context;
  const csrFile = given.csr;
  const asked = {
    ...{ profile: String(wanted), name: given.name, names: given.san ?? [], days: given.days },
    ...{ keyType: given.keyType, organization: given.organization, hasKey: csrFile !== undefined },
  };
  const request = parseSingleRequest(asked, await readPlan(context));
  const authority = await openAuthorityOf(context);
  const profile = profileName(request.profile);
  const folder = pathOf(given.out) ?? join(dir, issuedFolder(profile));
  const { certified, certificatePath, keyPath } = await forOwner(dir, () =>
    issueOne({ authority, request, csrFile, folder, now: now() }).finally(() => authority.close()),
  );
  for (const note of [...request.notes, ...certified.notes]) terminal.say(`note: ${note}`);
  const { serial, fingerprint, notBefore, notAfter } = certified;
  const { commonName, fileName } = request;
  if (given.json === true) {
    const made = { profile, commonName, serial, fingerprint, notBefore, notAfter };
    return terminal.json({ ...made, certificate: certificatePath, key: keyPath });
  }
  terminal.result(certificatePath);
  if (keyPath !== undefined) terminal.result(keyPath);
  terminal.say(
    `issued a ${profile} certificate for ${fileName}, serial ${serial}, valid until ${notAfter.toISOString()}`,
  );
}

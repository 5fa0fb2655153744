import { temporaryFolder } from '../../support/folders.ts';
import { runHere } from '../../support/quorate.ts';
import { requires } from '../../support/required-tools.ts';
import { createRsaCompany, pss } from './rsa-company.ts';

requires('openssl').serial("a CA that Go can't verify is refused with the reason", async (t) => {
  const company = createRsaCompany(t);
  const importCa = (options: readonly string[]) =>
    runHere(['cert', 'ca-import', ...options, '--dir', temporaryFolder(t)]);
  const usual = `${pss} -sigopt rsa_pss_saltlen:digest`;
  for (const [signing, reason, encoding] of [
    [`${pss} -sigopt rsa_pss_saltlen:max`, /RSA-PSS.*rsa_pss_saltlen:digest/s],
    [`${pss} -sigopt rsa_pss_saltlen:20`, /RSA-PSS/],
    [`${usual} -sigopt rsa_mgf1_md:sha512`, /RSA-PSS/],
    [`${usual} -sha1`, /RSA-PSS/],
    ['-sha224', /signature algorithm/],
    ['-sha3-256', /signature algorithm/],
    ['-set_serial -5', /negative serial number/],
    ['-sha256', /explicit curve parameters/, 'explicit'],
  ] as const) {
    const { code, stderr } = await importCa(company.issue(signing, encoding));
    t.is(code, 1, signing);
    t.regex(stderr, /Go clients such as etcdctl can't verify Issuing/, signing);
    t.regex(stderr, reason, signing);
  }
  for (const digest of ['sha256', 'sha384', 'sha512'])
    t.like(await importCa(company.issue(`${usual} -${digest}`)), { code: 0 });
});

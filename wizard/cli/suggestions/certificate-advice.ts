// Advice about certificates.

import { basename } from 'node:path';
import type { Advice } from './situation.js';
import { editPlanStep, step } from './situation.js';

export const addAddress: Advice = (situation) => {
  const name = situation.value('--san', '--add-san', '--dns', '--ip') ?? 'NAME';
  return [editPlanStep(situation, `for another name in a member's certificate, give it "addresses: [${name}]"`)];
};

export const issueCertificate: Advice = ({ operands, value }) => {
  const name = value('--cn', '--name', '--user') ?? operands[0];
  const more = value('--san');
  return [
    step('for a server', 'cert issue server', name ?? 'HOST', ...(more === undefined ? [] : [more])),
    step('for an existing user (--days N sets the validity)', 'cert issue client', name ?? 'NAME'),
    step('for a new user', 'user add', name ?? 'NAME', '--role', 'ROLE'),
  ];
};

export const signRequest: Advice = ({ operands, value }) => {
  const file = value('--csr') ?? operands[0] ?? 'FILE';
  return [
    step('for a user (--until 30d limits the access)', 'user approve', file, '--role', value('--role') ?? 'ROLE'),
    step('for a server', 'cert issue server --csr', file),
  ];
};

export const renewCertificates: Advice = ({ operands }) => [
  operands.length === 0
    ? step('to renew all certificates now', 'cert renew --all')
    : step('to renew the certificates of a user or member', 'cert renew', basename(operands[0] ?? '', '.crt')),
];

/** A renewal alone keeps the key, and leaves the old certificate valid. */
export const replaceKey: Advice = ({ operands: [name = 'NAME'], has }) => {
  const renew = step('for a new key and certificate', 'cert renew --new-key', name);
  if (!has('--revoke', '--revoke-old')) return [renew];
  return [step('first revoke the present certificates, permanently', 'cert revoke', name), renew];
};

export const rotateCertificates: Advice = (situation) =>
  situation.operands.length === 0 ? renewCertificates(situation) : replaceKey(situation);

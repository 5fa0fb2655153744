import { readFileSync } from 'node:fs';
import test from 'ava';
import { cacheCases } from './cases/caches.ts';
import { connectionCases } from './cases/connections.ts';
import { consensusCases } from './cases/consensus.ts';
import { cancellationCases, http2Cases } from './cases/http2.ts';
import { requestCases } from './cases/requests.ts';
import { responseCases } from './cases/responses.ts';

const cases = [
  cacheCases,
  connectionCases,
  consensusCases,
  cancellationCases,
  http2Cases,
  requestCases,
  responseCases,
].flat();

function readDocumentedSubjects(): string[] {
  const page = readFileSync('docs/reference/store-limits.md', 'utf8');
  const table = page.split('\n\n').find((paragraph) => paragraph.startsWith('| subject')) ?? '';
  const rows = table.split('\n').slice(2);
  return rows.map((row) => row.split('|')[1]?.trim() ?? '');
}

test('each documented limit has a case', (t) => {
  const crossed = new Set(cases.map(({ subject }) => subject));
  const missing = readDocumentedSubjects().filter((subject) => !crossed.has(subject));
  t.deepEqual(missing, []);
});

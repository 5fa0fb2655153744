import type { Marks } from './marks.ts';
import { remarkOn } from './remarks.ts';
import type { Row } from './rows.ts';

const head = `# API conformance

The methods and options of the etcd v3 API in the included store. \`npm run test:update\` generates this page from the
.proto files and the tests' \`// conformance:\` comments; do not edit it.

"as etcd" means that the listed tests compare the responses with those of a real etcd, or check them with a tool written
for etcd. Intended differences are noted here, and the tests list their reasons.
`;

/** The page, with a section for each service. */
export function conformanceTable(rows: readonly Row[], marks: Marks): string {
  const services = new Set(rows.map(({ service }) => service));
  const sections = [...services].map((service) =>
    section(
      service,
      rows.filter((row) => row.service === service),
      marks,
    ),
  );
  return [head, ...sections].join('\n');
}

function section(service: string, rows: readonly Row[], marks: Marks): string {
  const lines = rows.map((row) => {
    const testedBy = marks.testedBy(row).map((file) => `\`${file.replace(/^test\//, '')}\``);
    const name = row.option === '' ? `**${row.method}**` : `\`${row.option}\``;
    return `| ${name} | ${remarkOn(row) ?? 'as etcd'} | ${testedBy.join(' ') || '—'} |`;
  });
  return [
    `## ${service}\n`,
    '| method, option | included store | tested by |',
    '| --- | --- | --- |',
    ...lines,
    '',
  ].join('\n');
}

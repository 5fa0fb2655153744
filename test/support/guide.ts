import { readFileSync } from 'node:fs';
import { codeBlocks } from './markdown.ts';

const index = readFileSync('docs/README.md', 'utf8');

/** In the order of the manual's index. */
export const guidePages = [...index.matchAll(/^\d\. .*\((guide\/.+\.md)\)/gm)].map(([, page]) => `docs/${page}`);

export const serversPage = 'docs/guide/servers.md';

/** The lines of a page's `sh` blocks. On a busy machine, `doctor` may warn that members respond slowly. */
export const shellCommandsOf = (page: string): readonly string[] =>
  codeBlocks(readFileSync(page, 'utf8'), 'sh')
    .flatMap((block) => block.trimEnd().split('\n'))
    .map((line) => line.replace(/^quorate doctor/, '$& || [ $? = 2 ]'));

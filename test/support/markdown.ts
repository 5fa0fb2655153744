import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

/** The contents of the fenced code blocks in this language. */
export const codeBlocks = (markdown: string, language: string): string[] =>
  [...markdown.matchAll(new RegExp(`^\`\`\`${language}\n(.*?)^\`\`\`$`, 'gms'))].map(([, code = '']) => code);

/** The shell commands below the second-level heading that begins with this text. */
export function commandsUnder(markdown: string, heading: string): string[] {
  const section = markdown.split(/^## /m).find((each) => each.startsWith(heading));
  if (section === undefined) throw new Error(`there is no heading ${heading}`);
  return codeBlocks(section, 'sh');
}

const readProse = (path: string): string => readFileSync(path, 'utf8').replace(/^ *```.*?^ *```$/gms, '');

/** A heading's anchor, as GitHub makes it. */
const anchorOf = (heading: string): string =>
  heading
    .toLowerCase()
    .replace(/[^\p{L}\p{N}\s_-]/gu, '')
    .replaceAll(' ', '-');

const anchorsOf = (path: string): readonly string[] =>
  [...readProse(path).matchAll(/^#+ (.+)$/gm)].map(([, heading = '']) => anchorOf(heading));

function isDead(page: string, link: string): boolean {
  const [file = '', anchor] = link.split('#');
  const path = file === '' ? page : join(dirname(page), file);
  return !existsSync(path) || (anchor !== undefined && !anchorsOf(path).includes(anchor));
}

function listOwnPages(folder: string): readonly string[] {
  const paths = readdirSync(folder, { recursive: true, encoding: 'utf8' });
  return paths.filter((path) => path.endsWith('.md') && !path.startsWith('node_modules'));
}

/** The relative links and images whose file or heading is missing, as `PAGE: LINK`. */
export function findDeadLinks(folder: string, pages = listOwnPages(folder)): readonly string[] {
  return pages.flatMap((page) => {
    const path = join(folder, page);
    const links = [...readProse(path).matchAll(/\]\(([^)\s]+)\)/g)].map(([, link = '']) => link);
    return links.filter((link) => !/^[a-z]+:/.test(link) && isDead(path, link)).map((link) => `${page}: ${link}`);
  });
}

export type { Row } from './format.ts';
export { BoltReader, digestBytes } from './reader.ts';
export type { PageSink } from './tree-writer.ts';
export { BoltWriter } from './writer.ts';

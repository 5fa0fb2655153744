export type { Row } from './format.js';
export { BoltReader, digestBytes } from './reader.js';
export type { PageSink } from './tree-writer.js';
export { BoltWriter } from './writer.js';

// A program that makes one call of the library. Usage: library-call.ts INDEX.JS DIR METHOD [ARGUMENTS AS JSON]

const [library = '', dir, method = '', json = '[]'] = process.argv.slice(2);
const cluster = await (await import(library)).openCluster({ dir });
await cluster[method](...JSON.parse(json));

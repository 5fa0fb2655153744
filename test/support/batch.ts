// Declares the tests of the files in its arguments, for scripts/batches.ts.

// Some helpers run as programs if they find arguments, so none are left.
const files = ['test/support/restore-environment.ts', ...process.argv.splice(2)];
const urls = files.map((file) => new URL(`../../${file}`, import.meta.url));

// AVA needs all tests to be declared in the same tick, so one module imports all files.
const source = urls.map((url) => `import ${JSON.stringify(url)};`).join('\n');
await import(`data:text/javascript,${encodeURIComponent(source)}`);

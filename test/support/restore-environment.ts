// Keeps the variables that a test sets from reaching the other tests of its process.

import test from 'ava';

let saved: NodeJS.ProcessEnv = {};

test.beforeEach(() => {
  saved = { ...process.env };
});

test.afterEach.always(() => {
  for (const name of Object.keys(process.env)) if (!(name in saved)) delete process.env[name];
  Object.assign(process.env, saved);
});

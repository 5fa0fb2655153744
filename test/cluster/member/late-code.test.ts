// Needs its own process: it checks which modules are loaded.

import { createRequire } from 'node:module';
import test from 'ava';
import { preloadLazyModules } from '../../../cluster/member/late-code.ts';

const { cache } = createRequire(import.meta.url);
const isLoaded = (part: string): boolean => Object.keys(cache).some((path) => path.includes(`/node_modules/${part}`));

test("preloading lets timers run between modules, and omits prom-client's collectors", async (t) => {
  const parts = ['protobufjs/light', 'prom-client/', 'bcrypt/'];
  const seen = new Set<string>();
  const timer = setInterval(() => seen.add(parts.filter(isLoaded).join()), 1);
  await preloadLazyModules().finally(() => clearInterval(timer));
  for (const count of [1, 2, 3]) t.true(seen.has(parts.slice(0, count).join()), [...seen].join(' | '));
  t.false(isLoaded('prom-client/lib/defaultMetrics'));
});

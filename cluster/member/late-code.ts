/**
 * Preloads the modules that are otherwise imported on first use (metrics, JSON gateway, bcrypt), because an upgrade may
 * delete their files while the member runs.
 */
export async function preloadLazyModules(): Promise<void> {
  await Promise.all([import('../api/http/gateway.ts'), import('../api/metrics/registry.ts')]);
  // Loaded last, so that its native library in /proc shows that preloading is complete.
  await import('bcrypt');
}

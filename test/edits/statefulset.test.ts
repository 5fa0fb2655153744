import { readFile } from 'node:fs/promises';
import test from 'ava';
import { parseAllDocuments } from 'yaml';
import { runtimeFor } from '../../wizard/members/runtime/runtimes.ts';
import { parsePlanText } from '../../wizard/plan/parse.ts';
import { Cluster } from './cluster.ts';
import { initialStatefulSet, statefulSetRows } from './rows/statefulset.ts';

async function renderedValue({ planFile }: Cluster, path: string): Promise<unknown> {
  const { plan } = parsePlanText(await readFile(planFile, 'utf8'), planFile);
  const [manifests] = runtimeFor(plan).layout.clusterFiles();
  const objects = parseAllDocuments(manifests?.content ?? '').map((document) => document.toJS());
  const statefulSet = objects.find(({ kind }) => kind === 'StatefulSet');
  return path.split('.').reduce((node, key) => (Array.isArray(node) ? node.at(Number(key)) : node?.[key]), statefulSet);
}

test('edits of a StatefulSet reach its manifest', async (t) => {
  const cluster = await Cluster.create(t, 'local', 'etcd');
  await cluster.edit(initialStatefulSet);
  for (const { edits, path, value } of statefulSetRows) {
    t.notDeepEqual(await renderedValue(cluster, path), value, path);
    await cluster.edit(edits);
    t.deepEqual(await renderedValue(cluster, path), value, path);
  }
});

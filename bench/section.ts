import type { Cluster, EngineName } from './clusters.ts';
import { median, shown, table } from './figures.ts';
import { say } from './processes.ts';

/** The result of a section: its tables, and everything that was measured. */
export interface Section {
  readonly table: string;
  readonly data: unknown;
}

/** The figures of a round by name, in the order of display. */
export type Round = Readonly<Record<string, number>>;

/** The rounds of each load. */
export type Measured = Readonly<Record<string, Record<EngineName, Round[]>>>;

/**
 * Measures each load on each engine in turn, round by round.
 * @param subjects - the clusters, or a function that begins new ones for each round
 */
export async function measure<Subject extends { readonly engine: EngineName }>(
  subjects: readonly Subject[] | ((round: number) => Promise<readonly Subject[]>),
  rounds: number,
  loads: Readonly<Record<string, (subject: Subject, round: number) => Promise<Round>>>,
): Promise<Measured> {
  const measured: Measured = Object.fromEntries(Object.keys(loads).map((name) => [name, { included: [], etcd: [] }]));
  for (let round = 0; round < rounds; round += 1) {
    const present = typeof subjects === 'function' ? await subjects(round) : subjects;
    for (const [name, load] of Object.entries(loads)) {
      for (const subject of present) {
        const figures = await load(subject, round).catch(withoutFigures);
        measured[name]?.[subject.engine].push(figures);
        const said = Object.entries(figures).map(([figure, value]) => `${figure} ${shown(value)}`);
        say(`round ${round + 1}/${rounds}, ${name}, ${subject.engine}: ${said.join(', ')}`);
      }
    }
  }
  return measured;
}

/** Measures each chosen load once, on new clusters. */
export async function measureEachAfresh<Load>(
  begin: () => Promise<readonly Cluster[]>,
  loads: Readonly<Record<string, Load>>,
  isChosen: (name: string) => boolean,
  work: (cluster: Cluster, load: Load) => Promise<Round>,
): Promise<Section> {
  const measured = {};
  for (const [name, load] of Object.entries(loads).filter(([name]) => isChosen(name)))
    Object.assign(measured, await measure(begin, 1, { [name]: (cluster) => work(cluster, load) }));
  return sectionOf(measured);
}

/**
 * Leaves the row of an engine empty that does not serve a load, so that the benchmark continues. It fails at its end.
 */
function withoutFigures(error: unknown): Round {
  say(String(error));
  process.exitCode = 1;
  return {};
}

/** A section with a table for each of these. */
export const sectionOf = (...parts: readonly Measured[]): Section => ({
  table: parts.map(tableOf).join('\n\n'),
  data: parts,
});

/**
 * Three rows for each load: the medians of both engines, and the median of the rounds' ratios included/etcd, which
 * cancels out changes in the machine's speed.
 */
function tableOf(measured: Measured): string {
  const all = Object.values(measured).flatMap(({ included, etcd }) => [...included, ...etcd]);
  const names = [...new Set(all.flatMap((round) => Object.keys(round)))];
  const rows = Object.entries(measured).flatMap(([load, { included, etcd }]) => {
    const medians = (figure: (name: string, n: number) => number | undefined): number[] =>
      names.map((name) => median((included.length > 0 ? included : etcd).map((_, n) => figure(name, n) ?? Number.NaN)));
    const three = [
      [`${load}: included`, ...medians((name, n) => included[n]?.[name])],
      [`${load}: etcd`, ...medians((name, n) => etcd[n]?.[name])],
      [
        `**${load}: ratio**`,
        ...medians((name, n) => (included[n]?.[name] ?? Number.NaN) / (etcd[n]?.[name] ?? Number.NaN)),
      ],
    ];
    // With --engine, only one row has figures.
    return included.length === 0 ? three.slice(1, 2) : etcd.length === 0 ? three.slice(0, 1) : three;
  });
  return table(['', ...names], rows);
}

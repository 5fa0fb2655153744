// The size of a store and of its load. Each case multiplies one dimension.

export const baseShape = {
  clients: 10,
  connections: 6,
  keys: 1000,
  valueBytes: 100,
  /** Earlier versions of one key. */
  history: 300,
  deletedKeys: 1000,
  watches: 100,
  leases: 100,
  users: 10,
  /** Of the clients' role. */
  permissions: 10,
};

export type Dimension = keyof typeof baseShape;
export type Shape = Readonly<Record<Dimension, number>>;

export const dimensions = Object.keys(baseShape) as readonly Dimension[];
export const factors = [10, 100] as const;

export const scaledShape = (dimension: Dimension, factor: number): Shape => ({
  ...baseShape,
  [dimension]: baseShape[dimension] * factor,
});

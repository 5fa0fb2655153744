/** Groups items by a key, in the order of their first appearance. Keys are equal if their JSON is. */
export const groupsOf = <Item>(
  items: readonly Item[],
  keyOf: (item: Item) => unknown,
): (readonly [Item, ...Item[]])[] =>
  [...Map.groupBy(items, (item) => JSON.stringify(keyOf(item))).values()] as [Item, ...Item[]][];

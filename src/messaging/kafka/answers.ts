/** Most requests are lists, with an answer for each item. */

/** Begins `answer` for all items in their order before it waits for any. */
export function answerEach<Item, Answer>(
  items: readonly Item[],
  answer: (item: Item) => Promise<Answer>,
): Promise<Answer[]> {
  return Promise.all(items.map(answer))
}

/** One after the other, for answers that each read or write the map. */
export async function answerInTurn<Item, Answer>(
  items: readonly Item[],
  answer: (item: Item) => Promise<Answer>,
): Promise<Answer[]> {
  const answers: Answer[] = []
  for (const item of items) answers.push(await answer(item))
  return answers
}

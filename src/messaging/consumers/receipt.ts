/** A receipt names one delivery of a queue or subscription: `<id>.<attempt>.<instance>`. */

type Delivered = { readonly id: number; readonly attempt: number }

export function receiptOf({ id, attempt }: Delivered, instance: string | undefined): string {
  return instance === undefined ? `${id}.${attempt}` : `${id}.${attempt}.${instance}`
}

/** Leaves out malformed receipts, and those of another instance of the subscription. */
export function parseReceipts(
  receipts: readonly string[],
  instance: string | undefined,
): Delivered[] {
  return receipts.flatMap((receipt) => {
    const [, id, attempt, given] = /^(-?\d+)\.(\d+)(?:\.(\w+))?$/.exec(receipt) ?? []
    if (id === undefined || given !== instance) return []
    return { id: Number(id), attempt: Number(attempt) }
  })
}

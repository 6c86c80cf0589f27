/**
 * A receipt identifies one delivery from a queue or subscription: `<id>.<attempt>.<instance>`.
 * `instance` is a random id that distinguishes the subscription from earlier ones with the same
 * name. Subscriptions created by 0.3.0 and earlier have none.
 */

type DeliveryId = { readonly id: number; readonly attempt: number }

export function receiptOf({ id, attempt }: DeliveryId, instance: string | undefined): string {
  return instance === undefined ? `${id}.${attempt}` : `${id}.${attempt}.${instance}`
}

/** Parses receipts. Skips those that are malformed or from another instance of the subscription. */
export function parseReceipts(
  receipts: readonly string[],
  instance: string | undefined,
): DeliveryId[] {
  return receipts.flatMap((receipt) => {
    const [, id, attempt, receiptInstance] = /^(-?\d+)\.(\d+)(?:\.(\w+))?$/.exec(receipt) ?? []
    if (id === undefined || receiptInstance !== instance) return []
    return { id: Number(id), attempt: Number(attempt) }
  })
}

/**
 * Logs a fixed sentence for the operator, with the details as fields. Never throws. `level` is a
 * field that each line has already, and no reader of JSON expects it twice.
 */
export type Report = (
  level: 'info' | 'warn',
  message: string,
  detail: Readonly<Record<string, unknown>> & { readonly level?: never },
) => void

/**
 * Logs a fixed message for the operator, with the details as structured fields. Never throws.
 * `detail` must not contain `level`, because that would duplicate a key of the JSON log line.
 */
export type Report = (
  level: 'info' | 'warn',
  message: string,
  detail: Readonly<Record<string, unknown>> & { readonly level?: never },
) => void

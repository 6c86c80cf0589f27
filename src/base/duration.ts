const UNITS = [
  { name: 'd', size: 86_400 },
  { name: 'h', size: 3_600 },
  { name: 'min', size: 60 },
]

/** Formats a duration in the largest unit that fits at least twice: `90 s`, `47 h`, `3 d`. */
export function roughDuration(durationMs: number): string {
  const seconds = Math.max(0, Math.round(durationMs / 1_000))
  const unit = UNITS.find(({ size }) => seconds >= 2 * size) ?? { name: 's', size: 1 }
  return `${Math.floor(seconds / unit.size)} ${unit.name}`
}

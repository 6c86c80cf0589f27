const UNITS = [
  { name: 'd', size: 86_400 },
  { name: 'h', size: 3_600 },
  { name: 'min', size: 60 },
]

/** `90 s`, `47 h`, `3 d`: in the largest unit of which there are at least two. */
export function roughDuration(durationMs: number): string {
  const seconds = Math.max(0, Math.round(durationMs / 1_000))
  const unit = UNITS.find(({ size }) => seconds >= 2 * size) ?? { name: 's', size: 1 }
  return `${Math.floor(seconds / unit.size)} ${unit.name}`
}

/** `2024-01-31 14:05`, in UTC. */
export function showTime(timeMs: number): string {
  return new Date(timeMs).toISOString().slice(0, 16).replace('T', ' ')
}

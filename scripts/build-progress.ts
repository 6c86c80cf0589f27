/** Shows in a terminal that a quiet build is running. The line is erased when the build ends. */

const ERASE_LINE = '\r\x1b[K'
const INTERVAL_MS = 1_000

export function showBuildProgress(): void {
  const { stderr } = process
  if (!stderr.isTTY) return
  const show = () => {
    stderr.write(`${ERASE_LINE}Building Aether from source… ${Math.floor(process.uptime())} s\r`)
  }
  show()
  setInterval(show, INTERVAL_MS).unref()
  process.on('exit', () => stderr.write(ERASE_LINE))
}

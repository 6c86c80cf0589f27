/** What a service imports as `aether/slice/placement`; `placement.d.ts` describes it. */
import { hash } from 'node:crypto'

export function holdersOf({ members, rows, target }, key, replicas) {
  const keyHash = typeof key === 'number' ? key : hash('sha256', key, 'buffer').readUInt32BE()
  const lettersIn = (table) => table?.[keyHash % rows.length]?.slice(0, replicas) ?? ''
  const letters = new Set(lettersIn(rows) + lettersIn(target))
  return [...letters].flatMap((letter) => members[Number.parseInt(letter, 36)] ?? [])
}

export function peerOf({ members }, { node, boot }) {
  const status = members.find((member) => member.node === node)?.status
  return status?.boot === boot && status.address !== undefined ? status : undefined
}

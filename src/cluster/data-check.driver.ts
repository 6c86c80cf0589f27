/** Compares a node's settings with its data directory, which a running node may be using. */
import { cp } from 'node:fs/promises'
import { localDisk } from '../storage/disk.ts'
import { openLevelStore } from '../storage/level.disk.ts'
import { openStorage } from '../storage/storage.disk.ts'
import type { ReplicatedControlStore } from './control/index.ts'
import { type EncryptionKeys, Keyring } from './control/keyring.driver.ts'
import { openConsensusDirectory } from './membership/consensus-directory.driver.ts'
import type { Peering } from './peering.driver.ts'
import { offlineOptions } from './recovery.driver.ts'

/** The control state as a node has stored it. */
export type StoredControl = Pick<ReplicatedControlStore, 'applied' | 'level'>

/** A `StoredControl`, and where its cluster stands. */
export type CheckedControl = StoredControl & {
  readonly hasPeers: boolean
}

type DataCheck = {
  readonly data: string
  /** An empty, private directory, which the caller removes. */
  readonly scratch: string
  readonly peering: Peering | undefined
  readonly encryptionKeys: EncryptionKeys | undefined
}

/**
 * Opens a copy of the control state as a start would, and rejects with the same errors: for a wrong
 * key, another node's data or a newer format. The copy of a running node's state may seem damaged.
 * Returns undefined if there is no state yet.
 */
export async function checkControlState(check: DataCheck): Promise<CheckedControl | undefined> {
  const { data, scratch, peering, encryptionKeys } = check
  if (!(await localDisk.exists(`${data}/consensus/identity`))) return undefined
  const location = { disk: localDisk, directory: scratch }
  const storage = await openStorage({ ...location, openStore: openLevelStore })
  try {
    // A copied link would let the check write to the original.
    await cp(`${data}/consensus`, `${scratch}/consensus`, { recursive: true, dereference: true })
    const { consensus } = await openConsensusDirectory({
      ...offlineOptions(scratch, storage, peering),
      keyring: new Keyring(encryptionKeys),
    })
    await consensus.close()
    const { control, machine } = consensus
    return {
      applied: control.applied,
      level: control.level,
      hasPeers: machine.membership.members.length > 1,
    }
  } finally {
    await storage.close()
  }
}

/** Compares a node's settings with its data directory, which a running node may be using. */
import { cp } from 'node:fs/promises'
import { AetherError } from '../base/fault.ts'
import { localDisk } from '../storage/disk.ts'
import { openLevelStore } from '../storage/level.disk.ts'
import { openStorage } from '../storage/storage.disk.ts'
import { type EncryptionKeys, Keyring } from './control/keyring.driver.ts'
import { openConsensusDirectory } from './membership/consensus-directory.driver.ts'
import { foundingOf, namesOf, type Peering } from './peering.driver.ts'
import { NO_METER } from './recovery.driver.ts'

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
 */
export async function checkControlState(check: DataCheck): Promise<void> {
  const { data, scratch, peering, encryptionKeys } = check
  if (!(await localDisk.exists(`${data}/consensus/identity`))) return
  const location = { disk: localDisk, directory: scratch }
  const storage = await openStorage({ ...location, openStore: openLevelStore })
  try {
    // A copied link would let the check write to the original.
    await cp(`${data}/consensus`, `${scratch}/consensus`, { recursive: true, dereference: true })
    const { consensus } = await openConsensusDirectory({
      ...location,
      ...namesOf(peering),
      storage,
      founding: foundingOf(peering),
      meter: NO_METER,
      keyring: new Keyring(encryptionKeys),
    })
    await consensus.close()
    if (consensus.stalled === undefined) return
    const next = 'Use the Aether version that this node last ran.'
    throw new AetherError('data-format-newer', consensus.stalled, next)
  } finally {
    await storage.close()
  }
}

import type { MapOperation } from '../../../base/port.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import type { ArtifactPath, OtherPath } from '../../model/layout.ts'
import { type Refusal, storeRefusal } from '../../model/refusal.ts'
import { moveOperations } from '../../store/entry-move.ts'
import { recordKeyOf } from '../../store/partition-key.ts'
import { encodeRecord } from '../../store/record.ts'
import type { ArtifactStore, StoredFile } from '../../store/store.ts'
import {
  dropItem,
  type IndexedItem,
  newDeletion,
  putItem,
  trashPrefix,
} from '../trash/trash-index.ts'
import type { UploadOf } from './upload.ts'

/** Moves a release file to the trash, in the same write that stores its replacement. */
export class ReplacedFile {
  readonly #store: ArtifactStore
  readonly #request: UploadOf<ArtifactPath | OtherPath>
  #listed: IndexedItem | undefined

  constructor(store: ArtifactStore, request: UploadOf<ArtifactPath | OtherPath>) {
    this.#store = store
    this.#request = request
  }

  /** Lists the file in the trash index, and returns the operations that put it into the trash. */
  async prepare({
    record,
    version,
  }: StoredFile): Promise<Result<readonly MapOperation[], Refusal>> {
    const { actor, repository, layout } = this.#request
    const { artifactDirectory, path } = layout
    const item = {
      deletion: this.#listed?.item.deletion ?? {
        ...newDeletion(this.#store, actor.name, 'delete'),
        isLeftover: true as const,
      },
      repository: repository.name,
      artifactDirectory,
      version: layout.kind === 'artifact' ? layout.baseVersion : undefined,
      path,
      files: 1,
      bytes: record.sizeBytes,
    }
    const listed = await putItem(this.#store, item)
    if (!listed.ok) return err(storeRefusal(listed.error))
    this.#listed = { item, indexVersion: listed.value.version }
    const entry = { sortKey: path, value: encodeRecord(record), version }
    const { partitionKey } = recordKeyOf(repository.name, layout)
    const to = trashPrefix(item) + path
    const move = await moveOperations(this.#store, partitionKey, [{ entry, to }])
    // The replacement overwrites the keys that a move would delete.
    return move.ok ? ok(move.value.filter(({ kind }) => kind === 'put')) : move
  }

  /** Makes the index agree with the write. `mayBeWritten` is true unless it has surely failed. */
  async settle(mayBeWritten: boolean): Promise<void> {
    if (this.#listed === undefined) return
    const { item } = this.#listed
    const { partitionKey } = recordKeyOf(item.repository, item)
    const found = await this.#store.artifacts.get(partitionKey, trashPrefix(item) + item.path)
    if (!found.ok) return
    // Write the item again: a concurrent purge may have found no record yet, and dropped it.
    if (found.value !== undefined) await putItem(this.#store, item)
    else if (!mayBeWritten) await dropItem(this.#store, this.#listed)
  }
}

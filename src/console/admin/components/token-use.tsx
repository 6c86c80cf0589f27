import { Time } from '../../components/time.tsx'

/** Tells whether something still depends on a token that is about to be revoked. */
export function TokenUse({ lastUsedMs }: { readonly lastUsedMs: number | undefined }) {
  if (lastUsedMs === undefined) return <>No use of it is recorded.</>
  return (
    <strong>
      It was last used <Time ms={lastUsedMs} />.
    </strong>
  )
}

import { Time } from '../../components/time.tsx'

/** Shows when a token was last used, to help decide whether it is safe to revoke. */
export function TokenUse({ lastUsedMs }: { readonly lastUsedMs: number | undefined }) {
  if (lastUsedMs === undefined) return <>No use of it is recorded.</>
  return (
    <strong>
      It was last used <Time ms={lastUsedMs} />.
    </strong>
  )
}

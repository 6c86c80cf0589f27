import { useSession } from '../../api/session.ts'

/** Reports whether the user may update the application, and not only view it. */
export function useMayRelease(name: string): boolean {
  const { may, me } = useSession()
  return may('administer') || me.releases === name
}

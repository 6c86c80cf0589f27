import { useHistoryState } from 'wouter-preact/use-browser-location'

/** The node tells only once what a change leaves behind, so that travels with the navigation. */
export function useWarningsOfChange(): readonly string[] {
  return useHistoryState<{ warnings?: readonly string[] } | null>()?.warnings ?? []
}

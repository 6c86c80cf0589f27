import { useHistoryState } from 'wouter-preact/use-browser-location'

/**
 * Returns the warnings about the change that led to this page. The node reports them only once, in
 * its response to the change, so they are passed along in the history state.
 */
export function useChangeWarnings(): readonly string[] {
  return useHistoryState<{ warnings?: readonly string[] } | null>()?.warnings ?? []
}

/** Lists the nodes that did not respond, and whose data is therefore missing. */
export function SilentNodes({ nodes }: { readonly nodes: readonly string[] }) {
  if (nodes.length === 0) return null
  return (
    <p class="faint small">No response from {nodes.join(', ')}, so this data may be incomplete.</p>
  )
}

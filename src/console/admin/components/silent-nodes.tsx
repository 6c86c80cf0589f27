/** Names the nodes whose figures are missing from an answer. */
export function SilentNodes({ nodes }: { readonly nodes: readonly string[] }) {
  if (nodes.length === 0) return null
  return (
    <p class="faint small">No response from {nodes.join(', ')}, so this data may be incomplete.</p>
  )
}

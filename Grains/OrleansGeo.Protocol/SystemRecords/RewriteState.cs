namespace OrleansGeo.Protocol;

/// <summary>The state of an operation that shows the progress of a rewrite, in <see cref="JobState.Data"/>.</summary>
/// <param name="Draft">The id of the draft that rewrites the rows.</param>
/// <param name="Table">The id of the table that its commit replaces.</param>
[Encoded]
internal sealed record RewriteState(string Draft, long Table)
{
    /// <summary>The <see cref="JobState.Kind"/>.</summary>
    public const string Kind = "rewrite-table";

    private static readonly RecordFormat<RewriteState> s_format =
        new("the state of a rewrite", ProtocolCodec.Write, ProtocolCodec.ReadRewriteState);

    public static RewriteState Decode(ImmutableArray<byte> bytes) => s_format.Decode(bytes.AsSpan());

    public ImmutableArray<byte> Encode() => [.. s_format.Encode(this)];
}

namespace OrleansGeo;

/// <summary>
/// A check, a default, a generated column or a part of an index, as the statement that defined it has bound it. Where a definition has such
/// a tree, its text is only shown. See docs/adr/0093.
/// </summary>
/// <param name="Nodes">The encoded tree. It refers to columns and objects by their positions in the two lists.</param>
/// <param name="Inputs">The columns that it reads. Like keys and indexes, it lists them by their present names.</param>
/// <param name="Links">The functions, sequences and types that it uses, apart from the enums of its columns.</param>
/// <param name="NeedsSql">True if only the runner of SQL can evaluate it, because it calls something or reads the session.</param>
internal sealed record ExpressionTree(
    ImmutableArray<byte> Nodes, ImmutableArray<string> Inputs, ImmutableArray<TreeLink> Links, bool NeedsSql)
{
    public bool Equals(ExpressionTree? other) => other is not null && Nodes.AsSpan().SequenceEqual(other.Nodes.AsSpan())
        && Inputs.SequenceEqual(other.Inputs) && Links.SequenceEqual(other.Links) && NeedsSql == other.NeedsSql;

    public override int GetHashCode() => Nodes.Length;
}

/// <summary>An object that an <see cref="ExpressionTree"/> uses. This is the stored form of <c>ObjectLink</c>.</summary>
internal sealed record TreeLink(int Kind, long Record, int Part, string Name)
{
    /// <summary>Null unless the object is a type.</summary>
    public TypeCopy? Type { get; init; }
}

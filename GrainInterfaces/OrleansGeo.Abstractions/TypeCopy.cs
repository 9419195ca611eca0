namespace OrleansGeo;

/// <summary>An enum or domain, as a column or an expression stores it. See docs/adr/0078.</summary>
/// <param name="Record">The id of the record of the type.</param>
/// <param name="Base">For a domain, the id of the enum or domain that it is based on; otherwise null.</param>
/// <param name="Definition">The labels of an enum, or the base and the bound rules of a domain (<c>DefinedTypeCodec</c>).</param>
internal sealed record TypeCopy(long Record, long? Base, ImmutableArray<byte> Definition)
{
    public bool Equals(TypeCopy? other) => other is not null && Definition.AsSpan().SequenceEqual(other.Definition.AsSpan());

    public override int GetHashCode() => Record.GetHashCode();
}

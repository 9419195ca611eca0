namespace OrleansGeo.Expressions;

/// <summary>The name and the oid of an enum or domain.</summary>
internal sealed record TypeIdentity(string Schema, string Name, int Oid)
{
    /// <summary>PostgreSQL keeps the lower oids for its own objects.</summary>
    public const int FirstOid = 16_384;

    // The oids of records are below this number, and those that come from a hash begin at twice this number.
    private const int ArrayOffset = 1 << 29;

    /// <summary>The id of the record of the type. It follows from the oid, unless the type is temporary.</summary>
    public long Record { get; init; } = (long)Oid - FirstOid;

    public int ArrayOid => Oid + ArrayOffset;

    /// <summary>The name that means the type with any search path.</summary>
    public string QualifiedName => $"{Identifiers.Quote(Schema)}.{Identifiers.Quote(Name)}";

    /// <summary>The name that means it with the default path.</summary>
    public string Display =>
        (Schema == QualifiedNames.Public || TemporaryNames.IsSchema(Schema)) && !TypeNames.IsBuiltIn(Name) ? Identifiers.Quote(Name)
        : QualifiedName;

    /// <summary>Its part of a <see cref="SqlType.Declaration"/>.</summary>
    public string Declaration => FormattableString.Invariant($"{QualifiedName} OID {Oid}");

    /// <summary>True if an enum, a domain or an array of one can have an oid.</summary>
    public static bool IsPossible(long oid) => oid is >= FirstOid and < 2L * ArrayOffset;

    /// <summary>Returns the oid of the elements for that of an array, and any other possible oid as it is.</summary>
    public static int ScalarOf(long oid) => (int)(oid % ArrayOffset);

    public static TypeIdentity Read(ref CodecReader reader) => new(reader.ReadUtf16(), reader.ReadUtf16(), reader.ReadInt32());

    public void Write(CodecWriter writer)
    {
        writer.WriteUtf16(Schema);
        writer.WriteUtf16(Name);
        writer.WriteInt32(Oid);
    }
}

namespace OrleansGeo.Expressions;

/// <summary>The stored form of an enum, an array of one, or a domain, with the types below it. See docs/adr/0078.</summary>
internal static class DefinedTypeCodec
{
    // The numbers are stored, and never change.
    private enum Form : byte
    {
        BuiltIn = 1,
        Enum = 2,
        Array = 3,
        Domain = 4,
    }

    public static byte[] Encode(SqlType type)
    {
        var writer = new CodecWriter();
        Write(writer, type);
        return writer.ToArray();
    }

    /// <summary>Reads a type.</summary>
    /// <exception cref="CodecException">The bytes are malformed.</exception>
    public static SqlType Decode(ReadOnlySpan<byte> bytes)
    {
        var reader = new CodecReader(bytes);
        var type = Read(ref reader, DomainType.DepthMax + 2);
        reader.ExpectEnd("a type");
        return type;
    }

    // The rules of a domain use no object except the enum of its base.
    private static TreeTables TablesOf(SqlType baseType) => new([new(0, baseType.WithoutDomain)], target: null, links: []);

    private static void Write(CodecWriter writer, SqlType type)
    {
        switch (type)
        {
            case { Domain: { } domain }:
                writer.WriteByte((byte)Form.Domain);
                Write(writer, domain.Base);
                domain.Identity.Write(writer);
                writer.WriteInt64(domain.Identity.Record);
                writer.WriteBool(domain.Rules.IsRequired);
                writer.WriteOptional(domain.Rules.Default, (w, rule) => WriteRule(w, rule, domain.Base));
                writer.WriteList(domain.Rules.Checks, (w, rule) => WriteRule(w, rule, domain.Base));
                break;
            case { Enum: { } labels }:
                writer.WriteByte((byte)Form.Enum);
                labels.Write(writer);
                writer.WriteInt64(labels.Identity.Record);
                writer.WriteList(labels.Origins, static (w, one) =>
                {
                    w.WriteString(one.Label);
                    w.WriteString(one.Origin);
                });
                break;
            case { Element: { Definition: not null } element }:
                writer.WriteByte((byte)Form.Array);
                Write(writer, element);
                break;
            default:
                writer.WriteByte((byte)Form.BuiltIn);
                TablesOf(type).WriteType(writer, type);
                break;
        }
    }

    private static void WriteRule(CodecWriter writer, DomainRule rule, SqlType baseType)
    {
        writer.WriteString(rule.Name);
        writer.WriteString(rule.Text);
        writer.WriteBytes(ExpressionCodec.EncodeDefinition(rule.Bound, TablesOf(baseType)));
    }

    private static SqlType Read(ref CodecReader reader, int levelsLeft)
    {
        CodecException.ThrowIf(levelsLeft == 0, "a type has too many levels");
        return reader.ReadEnum<Form>("form of a type") switch
        {
            Form.Domain => ReadDomain(Read(ref reader, levelsLeft - 1), ref reader).Type,
            Form.Enum => ReadEnum(EnumType.Read(ref reader), ref reader).Type,
            Form.Array => Read(ref reader, levelsLeft - 1).ToArray(),
            _ => TablesOf(SqlType.Text).ReadType(ref reader),
        };
    }

    private static EnumType ReadEnum(EnumType plain, ref CodecReader reader) =>
        new(plain.Identity with { Record = reader.ReadInt64() }, plain.Labels)
        {
            Origins = reader.ReadList(static (ref r) => (r.ReadString(), r.ReadString())),
        };

    private static DomainType ReadDomain(SqlType baseType, ref CodecReader reader)
    {
        var identity = TypeIdentity.Read(ref reader) with { Record = reader.ReadInt64() };
        return new(identity, baseType, new(reader.ReadBool(), reader.ReadOptional(Rule), reader.ReadList(Rule)));

        DomainRule Rule(ref CodecReader r)
        {
            var (name, text, nodes) = (r.ReadString(), r.ReadString(), r.ReadBytes().ToArray());
            return new(name, text, () => ExpressionCodec.DecodeDefinition(nodes, TablesOf(baseType)));
        }
    }
}

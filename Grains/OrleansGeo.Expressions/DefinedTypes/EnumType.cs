namespace OrleansGeo.Expressions;

/// <summary>A type of CREATE TYPE … AS ENUM. A value is its label, also in a column.</summary>
/// <param name="labels">The labels, in their order.</param>
internal sealed class EnumType(TypeIdentity identity, ImmutableArray<string> labels) : DefinedType(identity)
{
    public ImmutableArray<string> Labels => labels;

    public override SqlType Type => field ??= new(TypeKind.Enum) { Definition = this };

    public override string Declaration => field ??= $"text {Clause}";

    public string ArrayDeclaration => $"text[] {Clause}";

    public TypeBehavior Behavior => field ??= new EnumBehavior(this);

    public TypeBehavior ArrayBehavior => field ??= new ArrayBehavior(Type.ToArray(), Behavior);

    private string Clause => $"ENUM {Identity.Declaration} ({string.Join(", ", labels.Select(Identifiers.QuoteText))})";

    /// <summary>Returns a type that can only decode and print the values of an enum, or of an array of one.</summary>
    public static SqlType ForOutput(int oid)
    {
        var element = new EnumType(new(QualifiedNames.Public, "enum", TypeIdentity.ScalarOf(oid)), []);
        return element.Identity.Oid == oid ? element.Type : element.Type.ToArray();
    }

    /// <summary>Reads the output of <see cref="Write"/>.</summary>
    public static EnumType Read(ref CodecReader reader) =>
        new(new(reader.ReadUtf16(), reader.ReadUtf16(), reader.ReadInt32()), reader.ReadList(static (ref r) => r.ReadString()));

    /// <summary>Writes the whole definition, because a replica has no catalog.</summary>
    public void Write(CodecWriter writer)
    {
        writer.WriteUtf16(Identity.Schema);
        writer.WriteUtf16(Identity.Name);
        writer.WriteInt32(Identity.Oid);
        writer.WriteList(labels, static (w, label) => w.WriteString(label));
    }

    /// <summary>True if it has all labels of another enum, in the same order.</summary>
    public bool Extends(EnumType other) => labels.Intersect(other.Labels, StringComparer.Ordinal).SequenceEqual(other.Labels);

    public override DefinedType With(TypeIdentity other) => new EnumType(other, labels);
}

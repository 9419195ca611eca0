namespace OrleansGeo.Expressions;

/// <summary>A type of CREATE TYPE … AS ENUM. A value is its label, also in a column.</summary>
/// <param name="labels">The labels, in their order.</param>
internal sealed class EnumType(TypeIdentity identity, ImmutableArray<string> labels) : DefinedType(identity)
{
    public ImmutableArray<string> Labels => labels;

    /// <summary>
    /// The origins of the values that were renamed, or that took the former label of another value. Any other value has its label as its
    /// origin. Origins are unique and never change, so they tell whether a label in an older copy of the type still means the same value.
    /// </summary>
    public ImmutableArray<(string Label, string Origin)> Origins { get; init; } = [];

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
        new(TypeIdentity.Read(ref reader), reader.ReadList(static (ref r) => r.ReadString()));

    /// <summary>Writes the whole definition, because a replica has no catalog.</summary>
    public void Write(CodecWriter writer)
    {
        Identity.Write(writer);
        writer.WriteList(labels, static (w, label) => w.WriteString(label));
    }

    /// <summary>True if it has all labels of another enum, in the same order and for the same values.</summary>
    /// <remarks>No value is ever removed or moved. So equal lists have the same values, also if one was read without its origins.</remarks>
    public bool Extends(EnumType other) => labels.SequenceEqual(other.Labels)
        || (labels.Intersect(other.Labels, StringComparer.Ordinal).SequenceEqual(other.Labels)
            && Origins.All(one => other.LabelFrom(one.Origin) is not { } earlier || earlier == one.Label));

    // The text has no origins.
    public override DefinedType With(TypeIdentity other, bool? isOnlyText = null) =>
        new EnumType(other, labels) { IsOnlyText = isOnlyText ?? IsOnlyText, Origins = isOnlyText == true ? [] : Origins };

    /// <summary>Returns the type with a new value.</summary>
    public EnumType Insert(int position, string label)
    {
        var origin = label;
        while (LabelFrom(origin) is not null)
        {
            origin += "+";
        }

        var origins = origin == label ? Origins : Origins.Add((label, origin));
        return new(Identity, labels.Insert(position, label)) { IsOnlyText = IsOnlyText, Origins = origins };
    }

    /// <summary>Returns the type with another label for a value.</summary>
    public EnumType Rename(int position, string label) => new(Identity, labels.SetItem(position, label))
    {
        Origins = Origins.RemoveAll(one => one.Label == labels[position]).Add((label, OriginOf(labels[position]))),
    };

    private string OriginOf(string label) => Origins.FirstOrDefault(one => one.Label == label).Origin ?? label;

    // Returns null if no value has the origin.
    private string? LabelFrom(string origin) => Origins.FirstOrDefault(one => one.Origin == origin).Label
        ?? (labels.Contains(origin) && OriginOf(origin) == origin ? origin : null);
}

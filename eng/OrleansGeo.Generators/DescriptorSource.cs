namespace OrleansGeo.Generators;

/// <summary>The generated part of the class with <c>[Descriptors]</c>: the stored form of each record that its records contain.</summary>
internal sealed class DescriptorSource
{
    private readonly INamedTypeSymbol _owner;
    private readonly FieldCodings _fields;
    private readonly List<INamedTypeSymbol> _records;

    /// <summary>Begins with the records that a class names.</summary>
    /// <param name="owner">The class.</param>
    /// <param name="codec">The codec of messages, which encodes all that is not such a record.</param>
    public DescriptorSource(INamedTypeSymbol owner, INamedTypeSymbol codec)
    {
        (_owner, _fields) = (owner, new(codec) { Override = CodingOf });
        _records = [.. owner.Attribute("Descriptors")!.Values().Cast<INamedTypeSymbol>()];
    }

    public string Generate()
    {
        // The fields of a record add further records to the list.
        var members = new List<string>();
        for (var i = 0; i < _records.Count; i++)
        {
            members.Add(MembersOf(_records[i]));
        }

        return $$"""
            namespace {{_owner.ContainingNamespace}};

            static partial class {{_owner.Name}}
            {
            {{string.Join("\n", members)}}
            }
            """;
    }

    private static string InitialOf(IPropertySymbol field) => $"s_initial{field.ContainingType.FlatName()}.{field.Name}";

    private bool IsRecord(ITypeSymbol type) => type is { IsRecord: true, IsValueType: false, IsAbstract: false } && _fields.HasCodec(type);

    private Coding? CodingOf(INamedTypeSymbol type)
    {
        if (!IsRecord(type))
        {
            return null;
        }

        if (!_records.Exists(type.Is))
        {
            _records.Add(type);
        }

        return _owner.HasMethodFor("Write", type)
            ? FieldCodings.Calls(_owner, "Write", $"Read{type.FlatName()}")
            : FieldCodings.Calls(_owner, "WriteFields", $"Read{type.FlatName()}Fields");
    }

    private string MembersOf(INamedTypeSymbol type)
    {
        var stored = type.GetMembers().OfType<IPropertySymbol>()
            .Where(static field => field.SetMethod is { IsInitOnly: true } && field.Attribute("NotStored") is null).ToList();
        var coding = _fields.OfFields(type, stored, Symbols.StoredSince, InitialOf);
        var arguments = string.Join(", ", type.PositionalParameters().Select(static one => $"default({one.Type.FullName()})!"));
        var initial = $"private static readonly {type.FullName()} s_initial{type.FlatName()} = new({arguments});";
        return $$"""
            {{(stored.Exists(static field => field.StoredSince() > 0) ? initial : "")}}

            private static void WriteFields(CodecWriter writer, {{type.FullName()}} value)
            {
            {{coding.Write("value")}}
            }

            private static {{type.FullName()}} Read{{type.FlatName()}}Fields(ref CodecReader reader) => {{coding.Read}};

            public static byte VersionOf({{type.FullName()}} value)
            {
            var version = SinceAttribute.First;
            {{string.Concat(stored.Select(field => OwnVersionOf(field) + InnerVersionOf(field)))}}
            return version;
            }

            """;
    }

    private static string OwnVersionOf(IPropertySymbol field)
    {
        var isSet = field.Type.Name.StartsWith("Immutable", StringComparison.Ordinal)
            ? $"!value.{field.Name}.SequenceEqual({InitialOf(field)})"
            : $"value.{field.Name} != {InitialOf(field)}";
        return field.StoredSince() is > 0 and var since ? $"if (version < {since} && {isSet}) {{ version = {since}; }}\n" : "";
    }

    private string InnerVersionOf(IPropertySymbol field)
    {
        var raise = $"version = global::System.Math.Max(version, VersionOf(one{field.Name}));";
        if (field.Type is INamedTypeSymbol { Name: "ImmutableArray" } list && IsRecord(list.TypeArguments[0]))
        {
            return $"foreach (var one{field.Name} in value.{field.Name}) {{ {raise} }}\n";
        }

        return IsRecord(field.Type) ? $"if (value.{field.Name} is {{ }} one{field.Name}) {{ {raise} }}\n" : "";
    }
}

namespace OrleansGeo.Generators;

/// <summary>The generated part of a codec: a method that writes and one that reads for each type, unless the codec has its own.</summary>
internal sealed class CodecSource(INamedTypeSymbol codec, FieldCodings fields)
{
    /// <summary>Returns true if a type is one of the cases of an abstract record.</summary>
    public static bool IsCase(INamedTypeSymbol type) => type.ContainingType is { } outer && outer.Is(type.BaseType);

    public string Of(IEnumerable<INamedTypeSymbol> types) => $$"""
        namespace {{codec.ContainingNamespace}};

        static partial class {{codec.Name}}
        {
        {{string.Join("\n", types.Select(type => type.IsAbstract ? OfCases(type) : OfFields(type)))}}
        }
        """;

    private static List<object> NumbersOf(INamedTypeSymbol type)
    {
        if (type.Attribute("Encoded")?.Values() is not { Count: > 0 } numbers)
        {
            throw new DeclarationException(type, $"{type} needs [Encoded] with the number of its case");
        }

        return numbers;
    }

    private string OfFields(INamedTypeSymbol type)
    {
        var write = IsCase(type) ? "WriteFields" : "Write";
        if (codec.HasMethodFor(write, type))
        {
            return "";
        }

        var coding = fields.OfFields(type);
        return $$"""
            public static void {{write}}(CodecWriter writer, {{type.FullName()}} value)
            {
            {{coding.Write("value")}}
            }

            public static {{type.FullName()}} Read{{type.FlatName()}}(ref CodecReader reader) => {{coding.Read}};

            """;
    }

    private static string OfCases(INamedTypeSymbol type)
    {
        var cases = type.GetTypeMembers().Where(IsCase).Select(static one => (Type: one, Numbers: NumbersOf(one))).ToList();
        var writes = cases.Select(static one => $"case {one.Type.FullName()} one: " + (one.Numbers.Count == 1
            ? $"writer.WriteByte({one.Numbers[0]}); WriteFields(writer, one); break;"
            : "WriteCase(writer, one); break;"));
        var reads = cases.Select(static one =>
            $"{string.Join(" or ", one.Numbers)} => Read{one.Type.FlatName()}(ref reader{(one.Numbers.Count == 1 ? "" : ", number")}),");

        // Bytes from outside may nest any number of cases.
        var isNested = cases.Exists(one => one.Type.GetMembers().OfType<IPropertySymbol>().Any(field => field.Type.Is(type)));
        return $$"""
            public static void Write(CodecWriter writer, {{type.FullName()}} value)
            {
            switch (value)
            {
            {{string.Join("\n", writes)}}
            default: Invariant.Fail($"{value.GetType().Name} has no encoding"); break;
            }
            }

            public static {{type.FullName()}} Read{{type.FlatName()}}(ref CodecReader reader)
            {
            var number = reader.{{(isNested ? "ReadNestedCase" : "ReadByte")}}();
            return number switch
            {
            {{string.Join("\n", reads)}}
            _ => throw new CodecException($"this build does not know the {{type.Words()}} {number}"),
            };
            }

            """;
    }
}

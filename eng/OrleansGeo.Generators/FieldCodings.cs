namespace OrleansGeo.Generators;

/// <summary>The code for one value, in a method that has a <c>writer</c> or a <c>reader</c>.</summary>
/// <param name="write">Returns the statements that write the value of an expression.</param>
/// <param name="read">The expression that reads a value.</param>
internal sealed class Coding(Func<string, string> write, string read)
{
    public string Read => read;

    public string Write(string value) => write(value);
}

/// <summary>Decides how a value of each type is written and read.</summary>
/// <param name="codec">The class that has the methods for the types of this assembly.</param>
internal sealed class FieldCodings(INamedTypeSymbol codec)
{
    private const string ArrayMarshal = "global::System.Runtime.InteropServices.ImmutableCollectionsMarshal";

    private static readonly Dictionary<string, Coding> s_primitives = new()
    {
        ["bool"] = Primitive("Bool"),
        ["int"] = Primitive("Int32"),
        ["long"] = Primitive("Int64"),
        ["ulong"] = Primitive("UInt64"),
        ["double"] = Primitive("Double"),
        ["string"] = Primitive("String"),
        ["OrleansGeo.Primitives.HlcTimestamp"] = Primitive("Timestamp"),
        ["OrleansGeo.Primitives.Key"] = Primitive("Key"),
        ["OrleansGeo.Primitives.Datum"] = Primitive("Datum"),
        ["System.TimeSpan"] = new(static value => $"writer.WriteInt64({value}.Ticks);", "new global::System.TimeSpan(reader.ReadInt64())"),
        ["byte[]"] = new(static value => $"writer.WriteBytes({value});", "reader.ReadBytes().ToArray()"),
        ["System.ReadOnlyMemory<byte>"] = new(static value => $"writer.WriteBytes({value}.Span);", "reader.ReadBytes().ToArray()"),
        ["System.Collections.Immutable.ImmutableArray<byte>"] = new(
            static value => $"writer.WriteBytes({value}.AsSpan());", $"{ArrayMarshal}.AsImmutableArray(reader.ReadBytes().ToArray())"),
    };

    private readonly List<ITypeSymbol> _codecs = [codec, .. codec.Attribute("Codec")!.Values().Cast<ITypeSymbol>()];
    private int _variables;

    /// <summary>Returns another coding for a type than that of messages, or null.</summary>
    public Func<INamedTypeSymbol, Coding?>? Override { get; set; }

    public static Coding Calls(ITypeSymbol owner, string write, string read) =>
        new(value => $"{owner.FullName()}.{write}(writer, {value});", $"{owner.FullName()}.{read}(ref reader)");

    /// <summary>Returns true if a type is in the assembly of the codec, or of one that it names.</summary>
    public bool HasCodec(ITypeSymbol type) => _codecs.Exists(one => one.ContainingAssembly.Is(type.ContainingAssembly));

    /// <summary>Returns the coding that a declaration names with <c>[EncodedAs]</c>, or else that of its type.</summary>
    public Coding Of(ISymbol declaration, ITypeSymbol type) =>
        declaration.Attribute("EncodedAs")?.ConstructorArguments[0].Value is { } name
            ? Calls(_codecs.Find(one => one.GetMembers($"Write{name}").Any()) ?? codec, $"Write{name}", $"Read{name}")
            : Find(type) ?? throw new DeclarationException(declaration, $"{type} needs [Encoded], or methods in {codec.Name}");

    /// <summary>Returns the coding of the parameters of a type's positional constructor, followed by its public init properties.</summary>
    public Coding OfFields(INamedTypeSymbol type)
    {
        var properties = type.GetMembers().OfType<IPropertySymbol>().Where(static field => field.Since() > 0
            || (field is { DeclaredAccessibility: Accessibility.Public, SetMethod.IsInitOnly: true }
                && field.Attribute("NotEncoded") is null));

        // A list that an older version lacks is empty, because the default of its type throws at every use.
        return OfFields(type, properties, Symbols.Since, static field => field.Type.Name == "ImmutableArray" ? "[]" : "default!");
    }

    /// <summary>Returns the coding of the parameters of a type's positional constructor, followed by some properties.</summary>
    /// <param name="type">The type.</param>
    /// <param name="properties">The properties.</param>
    /// <param name="versionOf">Returns the version that has added a property, or 0.</param>
    /// <param name="missing">Returns the expression for the value of a property in older versions.</param>
    public Coding OfFields(
        INamedTypeSymbol type, IEnumerable<IPropertySymbol> properties, Func<ISymbol, int> versionOf, Func<IPropertySymbol, string> missing)
    {
        var positional = type.PositionalParameters()
            .Select(field => (Name: char.ToUpperInvariant(field.Name[0]) + field.Name.Substring(1), Coding: Of(field, field.Type)))
            .ToList();
        var named = properties.Where(field => !positional.Exists(one => one.Name == field.Name)).OrderBy(field => versionOf(field))
            .Select(field => (field.Name, Coding: Versioned(versionOf(field), Of(field, field.Type), missing(field)))).ToList();
        var arguments = string.Join(", ", positional.Select(static field => field.Coding.Read));
        var initializers = string.Concat(named.Select(static field => $" {field.Name} = {field.Coding.Read},"));
        return new(
            value => string.Join("\n", positional.Concat(named).Select(field => field.Coding.Write($"{value}.{field.Name}"))),
            type.IsTupleType ? $"({arguments})" : $"new {type.FullName()}({arguments}) {{{initializers} }}");
    }

    private static Coding Primitive(string name) => new(value => $"writer.Write{name}({value});", $"reader.Read{name}()");

    private static Coding Versioned(int version, Coding coding, string missing) => version == 0 ? coding : new(
        value => $"if (writer.FieldVersion >= {version}) {{ {coding.Write(value)} }}",
        $"reader.FieldVersion >= {version} ? {coding.Read} : {missing}");

    private Coding? Find(ITypeSymbol type)
    {
        // A type that writes itself with a static method also handles null.
        var notNull = type.WithNullableAnnotation(NullableAnnotation.NotAnnotated);
        if (type.HasMethodFor("Write", type))
        {
            return Calls(notNull, "Write", "Read");
        }

        return type switch
        {
            INamedTypeSymbol { OriginalDefinition.SpecialType: SpecialType.System_Nullable_T } nullable =>
                Optional(type, nullable.TypeArguments[0]),
            { NullableAnnotation: NullableAnnotation.Annotated } => Optional(type, notNull),
            _ when s_primitives.TryGetValue(type.ToDisplayString(), out var primitive) => primitive,
            IArrayTypeSymbol array => List(array.ElementType, $"{ArrayMarshal}.AsArray({{0}})!"),
            INamedTypeSymbol { Name: "ImmutableArray" } list => List(list.TypeArguments[0], "{0}"),
            INamedTypeSymbol named => Override?.Invoke(named) ?? FindNamed(named),
            _ => null,
        };
    }

    private Coding? FindNamed(INamedTypeSymbol type)
    {
        var isEncoded = type.Attribute("Encoded") is not null;
        var isGenerated = isEncoded && !type.IsGenericType && type.ContainingAssembly.Is(codec.ContainingAssembly);
        if ((isGenerated ? codec : _codecs.Find(one => one.HasMethodFor("Write", type))) is { } owner)
        {
            return Calls(owner, CodecSource.IsCase(type) ? "WriteFields" : "Write", $"Read{type.FlatName()}");
        }

        if (type.EnumUnderlyingType is { SpecialType: SpecialType.System_Byte })
        {
            return new(static value => $"writer.WriteByte((byte){value});", $"reader.ReadEnum<{type.FullName()}>(\"{type.Words()}\")");
        }

        if (type.GetMembers("Write").Any() && type.GetMembers("Read").Any(static read => read.IsStatic))
        {
            return new(static value => $"{value}.Write(writer);", $"{type.FullName()}.Read(ref reader)");
        }

        // Metadata does not say that a struct is a record.
        var isPositional = type.IsTupleType || (type.IsValueType && type.GetMembers("Deconstruct").Any());
        return isPositional || (isEncoded && type.IsGenericType) ? OfFields(type) : null;
    }

    private Coding? Optional(ITypeSymbol type, ITypeSymbol inner) => Find(inner) is not { } coding ? null : new(
        value => WithVariable(present =>
            $"writer.WriteBool({value} is not null); if ({value} is {{ }} {present}) {{ {coding.Write(present)} }}"),
        $"(reader.ReadBool() ? ({type.FullName()}){coding.Read} : null)");

    private Coding? List(ITypeSymbol item, string conversion) => Find(item) is not { } coding ? null : new(
        value => WithVariable(one =>
            $"writer.WriteUInt64((ulong){value}.Length); foreach (var {one} in {value}) {{ {coding.Write(one)} }}"),
        conversion.Replace("{0}", $"reader.ReadList<{item.FullName()}>(static (ref reader) => {coding.Read})"));

    private string WithVariable(Func<string, string> code) => code($"v{++_variables}");
}

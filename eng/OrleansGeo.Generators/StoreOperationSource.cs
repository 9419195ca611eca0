namespace OrleansGeo.Generators;

/// <summary>
/// The generated code of a request to a store: its encoding, its call of the method of <c>IGeoStore</c> that has its name, the same
/// method of <c>RemoteGeoStore</c>, and its entry in the table of operations. A member that the request declares is not generated.
/// </summary>
internal sealed class StoreOperationSource(FieldCodings fields)
{
    private const string Options = "RequestOptions options, CancellationToken cancellation";

    public string Of(List<INamedTypeSymbol> requests) => $$"""
        using OrleansGeo.Requests;
        using OrleansGeo.Rights;
        using OrleansGeo.Wire;

        namespace OrleansGeo.Requests
        {
        {{string.Join("\n", requests.Select(OfRequest))}}
        }

        namespace OrleansGeo.Wire
        {
        partial class RemoteGeoStore
        {
        {{string.Join("\n", requests.Where(IsPublic).Select(OfRemoteMethod))}}
        }

        partial class StoreWire
        {
        private static StoreOperation[] DeclaredOperations() =>
        [{{string.Join(", ", requests.Select(static one => $"{one.Name}.Definition"))}}];
        }
        }
        """;

    private static IMethodSymbol MethodOf(INamedTypeSymbol request) =>
        request.ContainingAssembly.GetTypeByMetadataName("OrleansGeo.IGeoStore")!.GetMembers($"{request.Name}Async")
            .OfType<IMethodSymbol>().FirstOrDefault(static method => method.Attribute("Obsolete") is null)
        ?? throw new DeclarationException(request, $"IGeoStore has no method {request.Name}Async");

    private static bool IsPublic(INamedTypeSymbol request) => MethodOf(request).DeclaredAccessibility == Accessibility.Public;

    private static string OfRemoteMethod(INamedTypeSymbol request)
    {
        var method = MethodOf(request);
        var content = method.Parameters.Take(method.Parameters.Length - 2).ToList();
        var parameters = string.Concat(content.Select(static one => $"{one.Type.FullName()} {one.Name}, "));
        return $"""
            /// <inheritdoc />
            public {method.ReturnType.FullName()} {method.Name}({parameters}{Options}) =>
            AskAsync(new {request.Name}({string.Join(", ", content.Select(static one => one.Name))}), options, cancellation);

            """;
    }

    private string OfRequest(INamedTypeSymbol request)
    {
        var (result, declared) = (request.BaseType!.TypeArguments[0], request.Attribute("StoreOperation")!.ConstructorArguments);
        var (content, answer) = (fields.OfFields(request), fields.Of(request, result));
        var arguments = string.Concat(request.PositionalParameters().Select(static one => $"{one.Name}, "));
        var operation = $"StoreOperation<{result.FullName()}>";
        return $$"""
            partial record {{request.Name}}
            {
            public static readonly {{operation}} Definition = new(
            {{declared[0].Value}}, (StoreArea){{declared[1].Value}}, (RightLevel){{declared[2].Value}},
            static (writer, result) => { {{answer.Write("result")}} },
            static (ref reader) => {{answer.Read}},
            static (ref reader) => {{content.Read}})
            { HasVersionedResult = {{(result.HasVersionedFields(new(SymbolEqualityComparer.Default)) ? "true" : "false")}} };

            {{Unless("Operation", $"public override {operation} Operation => Definition;")}}

            {{Unless("WriteContent", $"public override void WriteContent(CodecWriter writer) {{ {content.Write("this")} }}")}}

            public override Task<GeoResult<{{result.FullName()}}>> CallAsync(IGeoStore store, {{Options}}) =>
            store.{{request.Name}}Async({{arguments}}options, cancellation);
            }

            """;

        string Unless(string member, string code) => request.GetMembers(member).IsEmpty ? code : "";
    }
}

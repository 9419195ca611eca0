using System.Globalization;
using System.Text.Json.Nodes;
using Microsoft.OpenApi;

namespace OrleansGeo.Api.OpenApi;

/// <summary>Describes the values that query parameters and headers accept.</summary>
internal static class ParameterSchemas
{
    public static OpenApiSchema Number(int max, int byDefault) => new()
    {
        Type = JsonSchemaType.Integer,
        Minimum = "1",
        Maximum = max.ToString(CultureInfo.InvariantCulture),
        Default = byDefault,
    };

    public static OpenApiSchema AnyText() => new() { Type = JsonSchemaType.String };

    public static OpenApiSchema Text(int charsMax) => new() { Type = JsonSchemaType.String, MinLength = 1, MaxLength = charsMax };

    // The first word is the default.
    public static OpenApiSchema Words(params string[] words) =>
        new() { Type = JsonSchemaType.String, Enum = [.. words.Select(static word => (JsonNode)word)], Default = words[0] };
}

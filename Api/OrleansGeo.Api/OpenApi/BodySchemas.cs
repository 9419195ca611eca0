using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.OpenApi;

namespace OrleansGeo.Api.OpenApi;

/// <summary>
/// Corrects the schemas that the framework derives from the types of bodies. It works on the finished document, because the framework
/// passes the items of an optional list to no schema transformer.
/// </summary>
internal static class BodySchemas
{
    public static void Correct(OpenApiDocument document)
    {
        // Its only uses are the alternatives that are removed below.
        document.Components!.Schemas!.Remove(nameof(JsonElement));
        foreach (var (body, schema) in document.Components.Schemas)
        {
            // Generators take an object without members for one that can have none.
            if (body == nameof(JsonObject))
            {
                ((OpenApiSchema)schema).AdditionalProperties = new OpenApiSchema();
            }

            foreach (var (member, property) in schema.Properties ?? ImmutableDictionary<string, IOpenApiSchema>.Empty)
            {
                if (property is OpenApiSchema own)
                {
                    MemberWords.Add((body, member), own);
                    MemberLimits.Add((body, member), own);
                    Correct(own);
                }
            }
        }
    }

    private static void Correct(OpenApiSchema schema)
    {
        // The framework also accepts numbers as strings. This interface does not.
        if (schema.Type is { } type && (type.HasFlag(JsonSchemaType.Integer) || type.HasFlag(JsonSchemaType.Number)))
        {
            (schema.Type, schema.Pattern) = (type & ~JsonSchemaType.String, null);
        }

        // Any value includes null, so null would match both alternatives.
        if (schema.OneOf?.Any(static one => one is OpenApiSchemaReference { Reference.Id: nameof(JsonElement) }) == true)
        {
            schema.OneOf = null;
        }

        // Generators make a member with a default a required one.
        if (schema.Default is { } value)
        {
            (schema.Description, schema.Default) = ($"{schema.Description} The default is {value.ToJsonString()}.".TrimStart(), null);
        }

        if (schema.Type?.HasFlag(JsonSchemaType.Array) == true && (schema.Items ??= new OpenApiSchema()) is OpenApiSchema item)
        {
            Correct(item);
        }
    }
}

using System.Text;
using System.Text.Json;

namespace OrleansGeo.Primitives;

/// <summary>The merge patches of RFC 7396.</summary>
public static class JsonMerge
{
    /// <summary>
    /// Merges a patch into a target, and returns a text of a form. A verbatim result keeps the order of members, and the texts of the
    /// values that the patch leaves alone.
    /// </summary>
    public static string Apply(string target, string patch, ValueForm form)
    {
        using var targetDocument = JsonDocument.Parse(target);
        using var patchDocument = JsonDocument.Parse(patch);
        var output = new StringBuilder();
        Append(output, targetDocument.RootElement, patchDocument.RootElement);
        if (form == ValueForm.Verbatim)
        {
            return output.ToString();
        }

        using var merged = JsonDocument.Parse(output.ToString());
        var writer = new CanonicalJson(keepsScale: form == ValueForm.Scaled, allowsRepeats: true);
        return writer.TryWrite(merged.RootElement, out var text, out var why) ? text : throw new ArgumentException(why, nameof(patch));
    }

    // A value of the kind Undefined is absent.
    private static void Append(StringBuilder output, JsonElement target, JsonElement patch)
    {
        if (patch.ValueKind != JsonValueKind.Object)
        {
            output.Append((patch.ValueKind == JsonValueKind.Undefined ? target : patch).GetRawText());
            return;
        }

        var count = Math.Max(patch.GetPropertyCount(), target.ValueKind == JsonValueKind.Object ? target.GetPropertyCount() : 0);
        var members = new OrderedDictionary<string, (JsonElement Old, JsonElement Change)>(count, StringComparer.Ordinal);
        if (target.ValueKind == JsonValueKind.Object)
        {
            foreach (var member in target.EnumerateObject())
            {
                members[member.Name] = (member.Value, default);
            }
        }

        foreach (var member in patch.EnumerateObject())
        {
            members[member.Name] = (members.GetValueOrDefault(member.Name).Old, member.Value);
        }

        var separator = "";
        output.Append('{');
        foreach (var (name, (old, change)) in members.Where(static member => member.Value.Change.ValueKind != JsonValueKind.Null))
        {
            DatumJson.AppendString(output.Append(separator), name);
            Append(output.Append(':'), old, change);
            separator = ",";
        }

        output.Append('}');
    }
}

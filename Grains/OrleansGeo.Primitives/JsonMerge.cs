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
        var canonical = form == ValueForm.Verbatim ? null : new CanonicalJson(keepsScale: form == ValueForm.Scaled, allowsRepeats: true);
        var output = canonical?.Output ?? new();
        Append(targetDocument.RootElement, patchDocument.RootElement, depth: 0);
        return output.ToString();

        // A value of the kind Undefined is absent.
        void Append(JsonElement old, JsonElement change, int depth)
        {
            if (change.ValueKind != JsonValueKind.Object)
            {
                AppendValue(change.ValueKind == JsonValueKind.Undefined ? old : change, depth);
                return;
            }

            var members = Pair(old, change).Where(static member => member.Value.Change.ValueKind != JsonValueKind.Null);
            var separator = "";
            output.Append('{');
            foreach (var (name, pair) in canonical is null ? members : members.OrderBy(static one => one.Key, CanonicalJson.NameOrder))
            {
                DatumJson.AppendString(output.Append(separator), name);
                output.Append(':');
                Append(pair.Old, pair.Change, depth + 1);
                separator = ",";
            }

            output.Append('}');
        }

        void AppendValue(JsonElement value, int depth)
        {
            if (canonical is null)
            {
                output.Append(value.GetRawText());
            }
            else
            {
                canonical.Append(value, depth);
            }
        }
    }

    // The members of the target in their order, and then the new ones of the patch.
    private static OrderedDictionary<string, (JsonElement Old, JsonElement Change)> Pair(JsonElement target, JsonElement patch)
    {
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

        return members;
    }
}

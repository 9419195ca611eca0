using System.Text;

namespace OrleansGeo.Expressions;

/// <summary>Prints JSON as PostgreSQL prints jsonb.</summary>
internal static class JsonText
{
    public static string Format(Jsonb value)
    {
        var text = new StringBuilder();
        Append(text, value);
        return text.ToString();
    }

    /// <summary>Returns the result of <c>-&gt;&gt;</c>: a string without its quotes, and null for JSON's null.</summary>
    public static string? Unquoted(Jsonb? value) => value?.Kind switch
    {
        null or JsonKind.Null => null,
        JsonKind.String => value.Text,
        _ => Format(value),
    };

    /// <summary>Returns a text as a JSON string.</summary>
    public static string Quote(string value)
    {
        var text = new StringBuilder(value.Length + 2);
        AppendString(text, value);
        return text.ToString();
    }

    private static void Append(StringBuilder text, Jsonb value)
    {
        if (value.Kind == JsonKind.String)
        {
            AppendString(text, value.Text);
        }
        else if (value.IsScalar)
        {
            text.Append(value.Kind switch
            {
                JsonKind.Null => "null",
                JsonKind.False => "false",
                JsonKind.True => "true",
                _ => value.Number.ToString(),
            });
        }
        else
        {
            text.Append(value.Kind == JsonKind.Array ? '[' : '{');
            for (var i = 0; i < value.Items.Length; i++)
            {
                text.Append(i > 0 ? ", " : "");
                if (value.Kind == JsonKind.Object)
                {
                    AppendString(text, value.Keys[i]);
                    text.Append(": ");
                }

                Append(text, value.Items[i]);
            }

            text.Append(value.Kind == JsonKind.Array ? ']' : '}');
        }

        ValueLimits.CheckLength(text.Length);
    }

    private static void AppendString(StringBuilder text, string value)
    {
        text.Append('"');
        foreach (var character in value)
        {
            if (character is >= ' ' and not ('"' or '\\'))
            {
                text.Append(character);
                continue;
            }

            var index = "\"\\\b\f\n\r\t".IndexOf(character);
            text.Append('\\').Append(index >= 0 ? "\"\\bfnrt".AsSpan(index, 1) : $"u{(int)character:x4}");
            ValueLimits.CheckLength(text.Length);
        }

        text.Append('"');
    }
}

using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Running;

/// <summary>
/// Parses texts beside the gateway's thread, and keeps the recent results. Statements that differ only in their literals share one, as a
/// <see cref="LiteralTemplate"/>. Used on the gateway's thread.
/// </summary>
internal sealed class KeptScripts(PlanningThreads threads)
{
    /// <summary>The length of the longest text whose statements and plans are kept.</summary>
    public const int CharsMax = 64 << 10;

    /// <summary>The weight of a generation of scripts or plans, in characters of their texts.</summary>
    public const int GenerationChars = 1 << 20;

    // The gateway's thread splits these texts into tokens.
    private const int TemplateCharsMax = 4 << 10;
    private const int WeightMin = 1 << 10;

    private readonly RecentItems<(string Text, bool IsPart), ImmutableArray<ScriptPart>> _scripts = new(GenerationChars);

    // Null stands for a template that cannot replace its statements.
    private readonly RecentItems<string, ScriptPart?> _templates = new(GenerationChars);

    public static int WeightOf(int chars) => Math.Max(chars, WeightMin);

    /// <summary>Returns the parts of a text, or of one that another node has cut from its own.</summary>
    /// <exception cref="SqlException">The text has a mistake.</exception>
    /// <exception cref="StoreFailedException">The request has ended, or the timeout has passed.</exception>
    public ValueTask<ImmutableArray<ScriptPart>> ParseAsync(RequestState scope, string text, bool isPart, TimeSpan? timeout = null)
    {
        if (text.Length <= CharsMax && _scripts.TryGet((text, isPart), out var parts))
        {
            return new(parts);
        }

        return text.Length <= TemplateCharsMax && LiteralTemplate.Of(text) is { } template
            ? ParseAsync(scope, text, isPart, template)
            : ParseWithLiteralsAsync(scope, text, isPart, timeout);
    }

    /// <summary>Does the same, but never gives a part with <see cref="ScriptPart.Template"/>.</summary>
    public async ValueTask<ImmutableArray<ScriptPart>> ParseWithLiteralsAsync(
        RequestState scope, string text, bool isPart, TimeSpan? timeout = null)
    {
        var isKept = text.Length <= CharsMax;
        if (!isKept || !_scripts.TryGet((text, isPart), out var parts))
        {
            parts = await threads.RunAsync(scope, () => isPart ? Script.ParsePart(text) : Script.Parse(text), timeout, text.Length);
            if (isKept)
            {
                _scripts.Set((text, isPart), parts, WeightOf(text.Length));
            }
        }

        return parts;
    }

    /// <summary>Lets later statements with the template of a part share one only if some of their literals are the same too.</summary>
    public void KeepLiterals(ScriptPart part, ImmutableArray<int> parameters)
    {
        if (part.Template is { Text: var text } && !parameters.IsEmpty)
        {
            _templates.Set(text, part with { Template = null, NeededLiterals = parameters }, WeightOf(text.Length));
        }
    }

    // A mistake is reported for the original text.
    private static ScriptPart? TryParse(string template, string text)
    {
        try
        {
            return Script.ParseTemplate(template, text);
        }
        catch (SqlException)
        {
            return null;
        }
    }

    private async ValueTask<ImmutableArray<ScriptPart>> ParseAsync(
        RequestState scope, string text, bool isPart, LiteralTemplate template, List<Constant>? literals = null)
    {
        if (!_templates.TryGet(template.Text, out var part))
        {
            part = await AddAsync(scope, template.Text, text);
        }

        if (part is { NeededLiterals.IsEmpty: false })
        {
            literals = [.. literals ?? [], .. template.ValuesAt(part.NeededLiterals)];
            if (LiteralTemplate.Of(text, literals) is { } narrower && narrower.Values.Length < template.Values.Length)
            {
                return await ParseAsync(scope, text, isPart, narrower, literals);
            }
        }
        else if (part is not null)
        {
            return [part with { Template = template }];
        }

        return await ParseWithLiteralsAsync(scope, text, isPart);
    }

    private async Task<ScriptPart?> AddAsync(RequestState scope, string template, string text)
    {
        var part = await threads.RunAsync(scope, () => TryParse(template, text));
        _templates.Set(template, part, WeightOf(template.Length));
        return part;
    }
}

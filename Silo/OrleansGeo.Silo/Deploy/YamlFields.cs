using YamlDotNet.Core;
using YamlDotNet.RepresentationModel;

namespace OrleansGeo.Silo.Deploy;

/// <summary>A YAML file that is read by its fields, with one error message for each problem.</summary>
internal sealed class YamlSource(string path)
{
    private readonly List<string> _errors = [];

    /// <summary>The error messages, each with line and column.</summary>
    public IReadOnlyList<string> Errors => _errors;

    /// <summary>Reads the file, which must have one document.</summary>
    /// <exception cref="SiloRefusedException">The file cannot be read, or is not YAML.</exception>
    public YamlNode Load()
    {
        try
        {
            var stream = new YamlStream();
            stream.Load(new StringReader(File.ReadAllText(path)));
            if (stream.Documents.Count != 1)
            {
                throw new SiloRefusedException($"{path}: the file must have one YAML document, not {stream.Documents.Count}.");
            }

            return stream.Documents[0].RootNode;
        }
        catch (YamlException wrong)
        {
            throw new SiloRefusedException($"{path}:{wrong.Start.Line}:{wrong.Start.Column}: {wrong.GetBaseException().Message}");
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new SiloRefusedException($"{path} cannot be read: {failure.Message}");
        }
    }

    /// <summary>Records a problem.</summary>
    public void Add(YamlNode at, string wrong) => _errors.Add($"{path}:{at.Start.Line}:{at.Start.Column}: {wrong}.");

    /// <summary>Reads a node as a map that may have only the given fields.</summary>
    public YamlFields Map(YamlNode node, string name, params string[] known)
    {
        var fields = new Dictionary<string, YamlNode>(StringComparer.Ordinal);
        if (node is not YamlMappingNode map)
        {
            Add(node, $"{name} must have the fields {string.Join(", ", known)}");
            return new(this, node, fields);
        }

        foreach (var (key, value) in map.Children)
        {
            if (key is YamlScalarNode { Value: { } text } && known.Contains(text))
            {
                fields.Add(text, value);
            }
            else
            {
                Add(key, $"{name} has no field '{key}'; its fields are {string.Join(", ", known)}");
            }
        }

        return new(this, node, fields);
    }
}

/// <summary>The fields of a YAML map.</summary>
internal sealed class YamlFields(YamlSource source, YamlNode node, IReadOnlyDictionary<string, YamlNode> fields)
{
    /// <summary>Returns the value of a field, or null.</summary>
    public YamlNode? this[string name] => fields.GetValueOrDefault(name);

    /// <summary>Returns the text of a required field.</summary>
    public string Text(string name, ValueRule rule)
    {
        if (this[name] is { } value)
        {
            return Text(name, value, rule);
        }

        source.Add(node, $"{name} is missing; it must be {rule.Text}");
        return "";
    }

    /// <summary>Returns the text of a field, or another text if the field is missing.</summary>
    public string? Text(string name, ValueRule rule, string? fallback) => this[name] is { } value ? Text(name, value, rule) : fallback;

    /// <summary>Returns the texts of a required field, which may have one value or a list.</summary>
    public ImmutableArray<(YamlNode At, string Text)> Texts(string name, ValueRule rule)
    {
        var values = this[name] is YamlSequenceNode { Children.Count: > 0 } list ? list.Children : null;
        return values is null
            ? [(this[name] ?? node, Text(name, rule))]
            : [.. values.Select(value => (value, Text(name, value, rule)))];
    }

    private string Text(string name, YamlNode value, ValueRule rule)
    {
        if (value is YamlScalarNode { Value: { } text } && rule.IsValid(text))
        {
            return text;
        }

        source.Add(value, $"{name} must be {rule.Text}" + (value is YamlScalarNode ? $", not '{value}'" : ""));
        return "";
    }
}

/// <summary>A rule for the values of a field.</summary>
/// <param name="Text">The accepted values, as a message names them after "must be".</param>
/// <param name="IsValid">Checks a value.</param>
internal sealed record ValueRule(string Text, Func<string, bool> IsValid);

using System.Collections.Frozen;
using OrleansGeo.Security;

namespace OrleansGeo.Api.Access;

/// <summary>The API keys of a file, as read at one time.</summary>
internal sealed class ApiKeyRing : IFileContent
{
    /// <summary>The maximum number of keys in a file.</summary>
    public const int KeysMax = 10_000;

    private readonly FrozenDictionary<string, ApiKey> _byName;

    private ApiKeyRing(IEnumerable<ApiKey> keys, string text)
    {
        _byName = keys.ToFrozenDictionary(static key => key.Name, StringComparer.Ordinal);
        Fingerprint = text;
    }

    /// <summary>The text of the file.</summary>
    public string Fingerprint { get; }

    /// <summary>The number of keys.</summary>
    public int Count => _byName.Count;

    /// <summary>The keys, in no order.</summary>
    public ImmutableArray<ApiKey> All => _byName.Values;

    /// <summary>Parses the text of a file: one key per line. Empty lines and lines that begin with # are ignored.</summary>
    public static ApiKeyRing? Parse(string text, out string? wrong)
    {
        var keys = new Dictionary<string, ApiKey>(StringComparer.Ordinal);
        var number = 0;
        foreach (var raw in text.Split('\n'))
        {
            number++;
            var line = raw.Trim();
            if (line.Length == 0 || line[0] == '#')
            {
                continue;
            }

            wrong = null;
            if (ApiKey.Parse(line, out wrong) is not { } key || !keys.TryAdd(key.Name, key) || keys.Count > KeysMax)
            {
                wrong = $"line {number}: {wrong ?? (keys.Count > KeysMax ? $"more than {KeysMax} keys" : "its name is not unique")}";
                return null;
            }
        }

        wrong = null;
        return new(keys.Values, text);
    }

    public override string ToString() => $"{Count} API keys";

    /// <summary>Returns the names of the keys that were added, changed and removed since the file was read before.</summary>
    internal IEnumerable<(string Operation, string Key)> ChangesSince(ApiKeyRing earlier) =>
        Fingerprint == earlier.Fingerprint
            ? []
            :
            [
                .. _byName.Values.Where(key => !earlier.Has(key.Name)).Select(static key => ("addKey", key.Name)),
                .. _byName.Values.Where(key => earlier._byName.TryGetValue(key.Name, out var old) && old.ToString() != key.ToString())
                    .Select(static key => ("changeKey", key.Name)),
                .. earlier._byName.Keys.Where(name => !Has(name)).Select(static name => ("removeKey", name)),
            ];

    /// <summary>Returns whether a key has this name.</summary>
    public bool Has(string name) => _byName.ContainsKey(name);

    /// <summary>Returns the key with this text, or null. The duration may reveal which names exist, but not the secrets.</summary>
    public ApiKey? Find(string text) =>
        ApiKey.NameIn(text) is { } name && _byName.TryGetValue(name, out var key) && key.Matches(text) ? key : null;
}

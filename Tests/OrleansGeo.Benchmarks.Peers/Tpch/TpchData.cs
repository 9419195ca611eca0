using System.Globalization;

namespace OrleansGeo.Benchmarks.Peers.Tpch;

/// <summary>A table, with its rows as lines of COPY's text format.</summary>
internal sealed record TpchTable(string Name, IEnumerable<string> Lines);

/// <summary>Generates the rows. Each row has its own seed, so a table is the same whenever it is read, and needs no memory.</summary>
internal sealed class TpchData(TpchOptions size)
{
    private const int SuppliersOfPart = 4;
    private const int NationsOfRegion = 5;
    private const int OrderDays = 2_400;

    private static readonly DateOnly s_firstDay = new(1992, 1, 1);

    // Lines that are shipped after this day are open.
    private static readonly DateOnly s_today = new(1995, 6, 17);

    private static readonly string[] s_regions = ["AFRICA", "AMERICA", "ASIA", "EUROPE", "OCEANIA"];

    private static readonly string[] s_nations =
    [
        "EGYPT", "GHANA", "KENYA", "NIGERIA", "SENEGAL", "BRAZIL", "CANADA", "CHILE", "MEXICO", "PERU", "CHINA", "INDIA", "JAPAN", "KOREA",
        "THAILAND", "FRANCE", "GERMANY", "ITALY", "POLAND", "SPAIN", "AUSTRALIA", "FIJI", "PALAU", "SAMOA", "TONGA",
    ];

    private static readonly string[] s_segments = ["BUILDING", "CLOTHING", "FARMING", "SHIPPING", "VEHICLES"];
    private static readonly string[] s_priorities = ["1-URGENT", "2-HIGH", "3-NORMAL", "4-LOW", "5-NONE"];
    private static readonly string[] s_modes = ["AIR", "BARGE", "COURIER", "MAIL", "RAIL", "SHIP", "TRUCK"];
    private static readonly string[] s_instructions = ["CALL FIRST", "HAND OVER", "LEAVE AT DOOR", "NONE"];
    private static readonly string[] s_grades = ["BASIC", "HEAVY", "LIGHT", "PREMIUM", "PROMO", "STANDARD"];
    private static readonly string[] s_finishes = ["CAST", "COATED", "FORGED", "POLISHED", "ROLLED"];
    private static readonly string[] s_metals = ["BRASS", "COPPER", "IRON", "STEEL", "ZINC"];
    private static readonly string[] s_volumes = ["TINY", "SMALL", "MEDIUM", "LARGE", "HUGE"];
    private static readonly string[] s_containers = ["BAG", "BARREL", "BOX", "CAN", "CASE", "CRATE", "PACK", "TUBE"];
    private static readonly string[] s_shades = ["bright", "dark", "deep", "pale", "soft"];

    private static readonly string[] s_colors =
    [
        "amber", "beige", "black", "blue", "brown", "coral", "cyan", "gold", "gray", "green", "ivory", "lilac", "olive", "pink", "red",
        "teal", "white", "yellow",
    ];

    private static readonly string[] s_words =
    [
        "account", "after", "agreed", "before", "carrier", "checked", "crates", "dock", "early", "freight", "invoice", "late", "morning",
        "notice", "packed", "paid", "pallets", "phone", "price", "requests", "route", "sealed", "signed", "special", "stock", "weekly",
    ];

    private enum Stream
    {
        Region = 1,
        Nation,
        Supplier,
        Customer,
        Part,
        Offer,
        Order,
    }

    public ImmutableArray<TpchTable> Tables =>
    [
        new("region", Rows(Stream.Region, s_regions.Length, static (id, prng) => Line(id, s_regions[id - 1], Comment(prng, 10)))),
        new("nation", Rows(Stream.Nation, s_nations.Length, Nation)),
        new("supplier", Rows(Stream.Supplier, size.Suppliers, Supplier)),
        new("customer", Rows(Stream.Customer, size.Customers, Customer)),
        new("part", Rows(Stream.Part, size.Parts, Part)),
        new("partsupp", Rows(Stream.Offer, size.Parts, Offers).SelectMany(static offers => offers)),
        new("orders", Rows(Stream.Order, size.Orders, CreateOrder).Select(static order => order.Line)),
        new("lineitem", Rows(Stream.Order, size.Orders, CreateOrder).SelectMany(static order => order.Items)),
    ];

    private static IEnumerable<T> Rows<T>(Stream stream, int count, Func<int, Prng, T> create) =>
        Enumerable.Range(1, count).Select(id => create(id, new(((ulong)stream << 32) + (ulong)id)));

    private static string Line(params object[] values) => string.Join('\t', values.Select(static value =>
        value is DateOnly day ? day.ToString("O", CultureInfo.InvariantCulture) : Convert.ToString(value, CultureInfo.InvariantCulture)));

    private static int Between(Prng prng, int first, int last) => (int)prng.Between(first, last);

    private static decimal Cents(Prng prng, int first, int last) => Between(prng, first, last) * 0.01m;

    private static string OneOf(Prng prng, string[] words) => words[prng.Below(words.Length)];

    private static string Comment(Prng prng, int words) =>
        string.Join(' ', Enumerable.Range(0, Between(prng, words / 2, words + (words / 2))).Select(_ => OneOf(prng, s_words)));

    private static decimal PriceOf(int part) => (90_000 + (part * 7_919L % 120_000)) * 0.01m;

    private static string Nation(int id, Prng prng) => Line(id, s_nations[id - 1], 1 + ((id - 1) / NationsOfRegion), Comment(prng, 10));

    // The address, the nation, the phone, whose first two digits are those of the nation, and the balance.
    private static string Contact(Prng prng)
    {
        var nation = Between(prng, 1, s_nations.Length);
        return Line(
            $"{Between(prng, 1, 999)} {Comment(prng, 3)}", nation,
            $"{10 + nation}-{Between(prng, 100, 999)}-{Between(prng, 100, 999)}-{Between(prng, 1_000, 9_999)}",
            Cents(prng, -99_999, 999_999));
    }

    private static string Supplier(int id, Prng prng) =>
        Line(id, $"Supplier {id:D9}", Contact(prng), Comment(prng, 9) + (prng.Chance(0.002) ? " customer sent complaints" : ""));

    private static string Customer(int id, Prng prng) =>
        Line(id, $"Customer {id:D9}", Contact(prng), OneOf(prng, s_segments), Comment(prng, 10));

    private static string Part(int id, Prng prng)
    {
        var maker = Between(prng, 1, 5);
        return Line(
            id, $"{OneOf(prng, s_shades)} {OneOf(prng, s_colors)} {Comment(prng, 3)}", $"Maker {maker}",
            $"Brand {maker}{Between(prng, 1, 5)}", $"{OneOf(prng, s_grades)} {OneOf(prng, s_finishes)} {OneOf(prng, s_metals)}",
            Between(prng, 1, 50), $"{OneOf(prng, s_volumes)} {OneOf(prng, s_containers)}", PriceOf(id), Comment(prng, 2));
    }

    // The suppliers of a part are a quarter of all suppliers apart, so they differ.
    private int SupplierOf(int part, int number) =>
        1 + ((part + (part / size.Suppliers) + (number * (size.Suppliers / SuppliersOfPart))) % size.Suppliers);

    private IEnumerable<string> Offers(int part, Prng prng) =>
        Enumerable.Range(0, SuppliersOfPart).Select(number => SupplierOf(part, number)).Order()
            .Select(supplier => Line(part, supplier, Between(prng, 1, 9_999), Cents(prng, 100, 100_000), Comment(prng, 17)));

    private (string Line, List<string> Items) CreateOrder(int id, Prng prng)
    {
        // A third of the customers have no order.
        var customer = (3 * prng.Below(size.Customers / 3)) + Between(prng, 1, 2);
        var (day, items, total, open) = (s_firstDay.AddDays(prng.Below(OrderDays)), new List<string>(), 0m, 0);
        for (var count = Between(prng, 1, 7); items.Count < count;)
        {
            var (part, quantity) = (Between(prng, 1, size.Parts), Between(prng, 1, 50));
            var (price, discount, tax) = (quantity * PriceOf(part), Cents(prng, 0, 10), Cents(prng, 0, 8));
            var shipped = day.AddDays(Between(prng, 1, 120));
            var received = shipped.AddDays(Between(prng, 1, 30));
            (total, open) = (total + (price * (1 - discount) * (1 + tax)), open + (shipped > s_today ? 1 : 0));
            items.Add(Line(
                id, items.Count + 1, part, SupplierOf(part, prng.Below(SuppliersOfPart)), quantity, price, discount, tax,
                received > s_today ? "N" : prng.Chance(0.5) ? "R" : "A", shipped > s_today ? "O" : "F", shipped,
                day.AddDays(Between(prng, 30, 90)), received, OneOf(prng, s_instructions), OneOf(prng, s_modes), Comment(prng, 4)));
        }

        var line = Line(
            id, customer, open == 0 ? "F" : open == items.Count ? "O" : "P", Math.Round(total, 2), day, OneOf(prng, s_priorities),
            $"Clerk {Between(prng, 1, size.Suppliers):D9}", 0, Comment(prng, 7));
        return (line, items);
    }
}

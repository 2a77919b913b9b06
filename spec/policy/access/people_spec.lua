--- Tests who may invite and remove people, and the one-time codes.
local test = require "usher.test"
local totp = require "features.access.totp"

describe("the people of the staff", function()
    local house, mara
    before_each(function()
        house = test.house { rows = { "A: ." } }
        mara = house:as { name = "person:mara", staff_role = "manager" }
        house:grants "invite mara --staff-role manager --email mara@venue.example"
        house:grants "invite boss --access admin"
    end)

    local function code_of(user, line) return user:refuses(line).code end

    it("are managed by a manager only if they have a staff role", function()
        for _, line in ipairs { "invite boss", "invite boss --staff-role door", "invite new --access operator",
            "invite mara --access admin", "people remove boss", "people logout boss",
            "people logout root --profile-user" } do
            assert.equal("NOPERM", code_of(mara, line), line)
        end
        mara:grants "invite carl --staff-role cashier"
        local people = mara:grants "people"
        assert.same({ 2, "carl", "invited", "person:mara" },
            { #people, people[1].name, people[1].status, people[1].created_by })
        assert.same({ "carl" }, house:grants("people remove mara").created_keys)
    end)

    describe("lose the links that were made by", function()
        local function with_links()
            local names = {}
            for _, person in ipairs(house:grants "people") do names[#names + 1] = person.expires_at and person.name end
            return names
        end

        for who, line in pairs { ["a manager who is removed"] = "people remove mara",
            ["a manager who loses that role"] = "invite mara --staff-role cashier" } do
            it(who, function()
                house:grants "invite eve --staff-role manager"
                mara:grants "invite eve"
                mara:grants "invite carl --staff-role cashier"
                house:grants "invite mara"
                assert.same({ "boss", "carl", "eve", "mara" }, with_links())
                house:grants(line)
                assert.same({ "boss", line:match "invite (%l+)" }, with_links())
            end)
        end

        it("a key that is revoked, whose response also names a person whom it invited again", function()
            house:grants "key create desk --staff-role manager"
            house:as { name = "key:desk", staff_role = "manager" }:grants "invite mara --email me@venue.example"
            assert.same({ "mara" }, house:grants("key revoke desk").created_keys)
            assert.same({ "boss" }, with_links())
        end)

        it("a removed manager under version 0.4.0, which did not store who made them", function()
            house:deploy [[return policy { commands = { command { name = "age", kind = "transaction", summary = "x",
                access = "admin", args = { { "name", "string" } }, run = function(tx, req)
                    local logins = require "features.access.logins"
                    local person = logins.person(tx, req.name)
                    person.invited_by = nil
                    logins.save(tx, person)
                    return {}
                end } } }]]
            house:grants "invite eve --staff-role manager"
            mara:grants "invite eve"
            mara:grants "invite carl --staff-role cashier"
            house:grants "invite carl"
            for _, name in ipairs { "boss", "carl", "eve" } do house:grants("age " .. name) end
            house:grants "people remove mara"
            assert.same({ "boss", "carl" }, with_links())
        end)
    end)

    it("are not invited with bad input", function()
        for line, code in pairs {
            ["invite ann"] = "BADARG", ["invite ann --access admin --staff-role door"] = "BADARG",
            ["invite ann --access admin --email ann"] = "BADARG", ["invite ann --access admin --ttl 31d"] = "BADARG",
            ["invite ann --access admin --email MARA@venue.example"] = "CONFLICT", ["invite mara --new"] = "CONFLICT",
            ["people remove"] = "BADARG", ["people remove ann"] = "NOTFOUND",
        } do
            assert.equal(code, code_of(house, line), line)
        end
        assert.equal(2, #house:grants "people")
    end)

    it("are removed again by the list of erasures, as after a restore", function()
        house:grants "people remove boss"
        local erased = house:grants("erasures")[1]
        local restored = test.house { rows = { "A: ." } }
        restored:grants "invite mara --staff-role manager"
        restored:grants "invite boss --access admin"
        restored:grants { "erase-step", ('[{"kind":"key","hash":"%s"}]'):format(erased.hash) }
        local people = restored:grants "people"
        assert.same({ 1, "mara" }, { #people, people[1].name })
    end)
end)

describe("one-time codes", function()
    local SECRET = "12345678901234567890"

    it("match the test vectors of RFC 6238", function()
        for seconds, code in pairs { [59] = "287082", [1111111109] = "081804", [1234567890] = "005924",
            [20000000000] = "353130" } do
            assert.equal(code, totp.code(SECRET, seconds // 30))
        end
        assert.equal("otpauth://totp/a.example:ann%40b?secret=GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ&issuer=a.example",
            totp.uri(SECRET, "a.example", "ann@b"))
    end)

    it("are accepted for one step before and after their own", function()
        for seconds, step in pairs { [0] = 1, [89] = 1, [90] = false } do
            assert.equal(step, totp.step_of(SECRET, "287 082", seconds * 1000) or false)
        end
    end)
end)
